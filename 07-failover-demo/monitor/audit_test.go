package monitor_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	smallreentrant "example.com/redislock/05-reentrant"
	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/redistest"
)

// seedKeys writes healthy locks, faulty locks and unrelated keys. See requireSeedReport.
func seedKeys(t testing.TB, rdb redis.UniversalClient) {
	t.Helper()
	for name, ttl := range map[string]time.Duration{
		"lock:order:1":   20 * time.Second,
		"lock:order:2":   10 * time.Second,
		"lock:order:3":   50 * time.Minute,
		"lock:long":      2 * time.Hour,
		"lock:longer":    3 * time.Hour,
		"lock:immortal":  0,
		"lock:":          0,
		"unlock:order:1": 0,
		"stock":          0,
	} {
		require.NoError(t, rdb.Set(ctx, name, "token", ttl).Err())
	}
	require.NoError(t, rdb.SAdd(ctx, "lock:set", 1).Err())
	require.NoError(t, rdb.RPush(ctx, "lock:list", 1).Err())
	require.NoError(t, rdb.Expire(ctx, "lock:list", time.Minute).Err())
}

// addAuditor creates the user "auditor" with the given ACL permissions, and connects as that user.
func addAuditor(t *testing.T, admin *redis.Client, permissions ...any) *redis.Client {
	args := []any{"ACL", "SETUSER", "auditor", "on", ">" + redistest.Password, "~*"}
	require.NoError(t, admin.Do(ctx, append(args, permissions...)...).Err())
	return redistest.NewClient(t, &redis.Options{
		Addr: admin.Options().Addr, Username: "auditor", Password: redistest.Password,
	})
}

func keyNames(f monitor.Found) (all []string) {
	for _, key := range f.Keys {
		all = append(all, key.Name)
	}
	return all
}

func requireSeedReport(t testing.TB, report monitor.Report) {
	t.Helper()
	require.Equal(t, 9, report.Locks)
	require.True(t, report.Complete)
	require.Equal(t, []string{"lock:", "lock:immortal"}, keyNames(report.NoTTL))
	require.Equal(t, []string{"lock:longer", "lock:long"}, keyNames(report.LongTTL))
	require.Equal(t, []string{"lock:list", "lock:set"}, keyNames(report.WrongType))
	require.Equal(t, "list", report.WrongType.Keys[0].Type)
	require.Equal(t,
		[]string{"lock:order:2", "lock:order:1", "lock:order:3", "lock:long", "lock:longer"},
		keyNames(report.Oldest))
	require.LessOrEqual(t, report.Oldest.Keys[0].Left, 10*time.Second)
	require.Positive(t, report.Oldest.Keys[0].Left)
}

// The report does not depend on the SCAN page size.
func TestAudit(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	rdb := server.Client(t)
	seedKeys(t, rdb)
	for _, page := range []int64{1, 3, 500} {
		report, err := monitor.Audit(ctx, rdb, monitor.Limits{Page: page})
		require.NoError(t, err)
		requireSeedReport(t, report)
		require.Equal(t, map[string]string{server.Addr(): "noeviction"}, report.Policies)
		require.Empty(t, report.Evicting())
		require.Equal(t, 6, report.Problems())
	}
	limits := monitor.Limits{Pattern: "lock:order:*", MaxTTL: 30 * time.Second}
	report, err := monitor.Audit(ctx, rdb, limits)
	require.NoError(t, err)
	require.Equal(t, []string{"lock:order:3"}, keyNames(report.LongTTL))
	require.Equal(t, 1, report.Problems())
}

// Every policy except noeviction is a problem. An unreadable policy leaves the audit incomplete.
func TestAuditReadsTheEvictionPolicy(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	rdb := server.Client(t)
	for policy, evicts := range map[string]bool{
		"noeviction": false, "allkeys-lru": true, "volatile-ttl": true,
	} {
		require.NoError(t, rdb.ConfigSet(ctx, "maxmemory-policy", policy).Err())
		report, err := monitor.Audit(ctx, rdb, monitor.Limits{})
		require.NoError(t, err)
		require.Equal(t, policy, report.Policies[server.Addr()])
		require.Equal(t, evicts, report.Problems() == 1, policy)
	}
	auditor := addAuditor(t, rdb, "+@read")
	report, err := monitor.Audit(ctx, auditor, monitor.Limits{})
	require.NoError(t, err)
	require.Equal(t, map[string]string{server.Addr(): ""}, report.Policies)
	require.False(t, report.Complete)
	require.Zero(t, report.Problems())
}

// Healthy locks are not reported, whatever their reentrancy depth.
func TestAuditOfHealthyLocks(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client(t)
	_, err := watchdog.New(rdb, watchdog.WithRequestTimeout(requestTimeout)).
		TryLock(ctx, "order:1", ttl)
	require.NoError(t, err)
	owner := reentrant.WithOwner(ctx)
	locker := reentrant.New(rdb, reentrant.WithRequestTimeout(requestTimeout))
	for range 3 {
		_, err := locker.TryLock(owner, "order:2", ttl)
		require.NoError(t, err)
	}
	report, err := monitor.Audit(ctx, rdb, monitor.Limits{MaxTTL: ttl})
	require.NoError(t, err)
	require.Equal(t, 2, report.Locks)
	require.Equal(t, 2, report.Oldest.Count)
	require.Zero(t, report.Problems())
}

// The key of 05's lock.go is a hash.
func TestAuditOfAHashLock(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client(t)
	lease, err := smallreentrant.TryLock(ctx, rdb, "order:1", ttl)
	require.NoError(t, err)
	defer func() { require.NoError(t, lease.Unlock(ctx)) }()
	m := monitor.New()
	rdb.AddHook(m.Hook("redis-1"))

	report, err := monitor.Audit(ctx, rdb, monitor.Limits{})
	require.NoError(t, err)
	assert.Zero(t, report.Problems())
	assert.Equal(t, []string{"lock:order:1"}, keyNames(report.Oldest))
	assert.Zero(t, scrape(t, m).commands("other", "refused"), "the audit itself looks like a fault")

	require.NoError(t, rdb.Persist(ctx, "lock:order:1").Err())
	report, err = monitor.Audit(ctx, rdb, monitor.Limits{})
	require.NoError(t, err)
	assert.Equal(t, []string{"lock:order:1"}, keyNames(report.NoTTL))
}

// The audit shows what WithHolder stored and never any other value. It also works without
// permission to read values.
func TestAuditNamesTheHolder(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client(t)
	_, err := watchdog.New(rdb, watchdog.WithHolder("pod-7"),
		watchdog.WithRequestTimeout(requestTimeout)).TryLock(ctx, "order:1", ttl)
	require.NoError(t, err)
	owner := reentrant.WithOwner(ctx)
	for _, name := range []string{"pod-8.shop", "pod-9"} {
		_, err := reentrant.New(rdb, reentrant.WithHolder(name),
			reentrant.WithRequestTimeout(requestTimeout)).TryLock(owner, "order:2", ttl)
		require.NoError(t, err)
	}
	const unrelatedValue = "a secret since 2026-12-18T03:12:05Z"
	require.NoError(t, rdb.Set(ctx, "lock:order:3", unrelatedValue, ttl).Err())
	require.NoError(t, rdb.HSet(ctx, "lock:a:hash", "owner", 1).Err())

	report, err := monitor.Audit(ctx, rdb, monitor.Limits{})
	require.NoError(t, err)
	holders := map[string]string{}
	for _, key := range report.Oldest.Keys {
		holder, since, hasTime := strings.Cut(key.Holder, " since ")
		holders[key.Name] = holder
		if hasTime {
			at, err := time.Parse(time.RFC3339, since)
			require.NoError(t, err)
			require.WithinDuration(t, time.Now(), at, time.Minute)
		}
	}
	require.Equal(t, map[string]string{
		"lock:order:1": "pod-7", "lock:order:2": "pod-8.shop", "lock:order:3": "",
	}, holders)

	auditor := addAuditor(t, rdb, "+scan", "+type", "+pttl")
	report, err = monitor.Audit(ctx, auditor, monitor.Limits{})
	require.NoError(t, err)
	require.Equal(t, 4, report.Locks)
	require.Empty(t, report.Oldest.Keys[0].Holder)
}

func TestAuditIsBounded(t *testing.T) {
	server := miniredis.RunT(t)
	reportPolicy(server, "noeviction")
	rdb := redistest.NewClient(t, &redis.Options{Addr: server.Addr()})
	for i := range 1000 {
		require.NoError(t, server.Set(fmt.Sprintf("lock:%03d", i), "token"))
	}
	report, err := monitor.Audit(ctx, rdb, monitor.Limits{Most: 250, Page: 10, Show: 3})
	require.NoError(t, err)
	require.False(t, report.Complete)
	require.Equal(t, 250, report.Locks)
	require.Equal(t, 250, report.NoTTL.Count)
	require.Len(t, report.NoTTL.Keys, 3)
	report, err = monitor.Audit(ctx, rdb, monitor.Limits{Most: 1000})
	require.NoError(t, err)
	require.True(t, report.Complete)

	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	_, err = monitor.Audit(cancelled, rdb, monitor.Limits{})
	require.ErrorIs(t, err, context.Canceled)
	_, err = monitor.Audit(ctx, nil, monitor.Limits{})
	require.Error(t, err)
}

// Errors and metrics contain no password, whether or not authentication succeeds.
func TestPasswordIsNotExposed(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	require.NoError(t, server.Client(t).ConfigSet(ctx, "requirepass", redistest.Password).Err())
	const wrongPassword = redistest.SecretMarker
	for _, password := range []string{redistest.Password, wrongPassword} {
		rdb := redistest.NewClient(t, &redis.Options{Addr: server.Addr(), Password: password})
		m := monitor.New()
		rdb.AddHook(m.Hook("redis-1"))
		timeout := watchdog.WithRequestTimeout(requestTimeout)
		locker := monitor.Wrap(m, "orders", watchdog.New(rdb, timeout), watchdogErrors)

		_, lockErr := locker.TryLock(ctx, "order:1", ttl)
		_, auditErr := monitor.Audit(ctx, rdb, monitor.Limits{})

		wantError := password == wrongPassword
		require.Equal(t, wantError, lockErr != nil)
		require.Equal(t, wantError, auditErr != nil)
		if strings.Contains(fmt.Sprint(lockErr, auditErr, scrape(t, m)), redistest.SecretMarker) {
			t.Error("password in an error or a metric")
		}
	}
}
