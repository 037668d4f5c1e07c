package realservers_test

import (
	"crypto/rand"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/docs/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

// The ACL rules in docs/redis-setup.md are enough to acquire, wait for, extend and release each
// lock, with the options DB and ClientName. TestLocksStaySafe covers Cluster and Sentinel.
func TestDocumentedACLRulesAreSufficient(t *testing.T) {
	t.Parallel()
	for _, ch := range locks.Production {
		t.Run(ch.Dir, func(t *testing.T) {
			var admins []*redis.Client
			for range ch.Nodes {
				admins = append(admins, startWithUser(t, documentedRules(ch)))
			}
			testPermissions(t, ch, admins)
			if !ch.HasQueue {
				testSmallLockPermissions(t, ch.Small(), admins)
			}
			for _, admin := range admins {
				assert.Empty(t, redistest.Denials(t, admin))
			}
		})
	}
}

func TestDocumentedACLRulesAreSufficientForGuard(t *testing.T) {
	t.Parallel()
	rdb := restrictedClient(t, startWithUser(t, production.GuardRules))

	guard := failover.NewGuard(rdb)
	require.NoError(t, guard.Write(ctx, "stock", "100", 1))
	_, err := guard.Read(ctx, "stock", 2)
	require.NoError(t, err)
}

// A command without key arguments ignores the key patterns, so +@write would allow FLUSHALL.
func TestDocumentedACLRulesConfineTheUser(t *testing.T) {
	t.Parallel()
	admin := startWithUser(t, strings.Join([]string{
		production.LockRules, production.ClusterRules, production.FairRules,
		production.ReentrantRules, production.FencingRules, production.GuardRules,
	}, " "))
	for _, command := range [][]any{
		{"FLUSHALL"}, {"FLUSHDB"}, {"SWAPDB", 0, 1}, {"KEYS", "*"}, {"DEL", "order:1"},
	} {
		reply, err := admin.ACLDryRun(ctx, "shop", command...).Result()
		require.NoError(t, err)
		assert.Contains(t, reply, "no permissions", command)
	}
}

// Redis reports a denial inside a script as ERR, which a proxy could have sent too. The lock then
// treats the outcome as unknown, but must still name the cause and give up at once.
func TestDenialInsideAScriptIsNotRetried(t *testing.T) {
	t.Parallel()
	admin := startWithUser(t, production.LockRules+" -set")
	locker := restrictedLocker(t, locks.Production04, []*redis.Client{admin})

	_, err := locker.Lock(ctx, "order:1", ttl)
	assert.Regexp(t, "can't run this command|no permissions", err)
	assert.LessOrEqual(t, redistest.CallCount(admin, "eval"), 2, "the acquire and its rollback")
}

// Such a denial can cap a later Extend. The deadline must never be too late, and the lock is kept.
func TestDeniedExtendKeepsTheLock(t *testing.T) {
	t.Parallel()
	admin := startWithUser(t, production.LockRules+" -pexpire")
	locker := restrictedLocker(t, locks.Production04, []*redis.Client{admin})
	lock, err := locker.TryLock(ctx, "order:1", time.Hour)
	require.NoError(t, err)
	lease := lock.(locks.Lease)

	denial := lease.Extend(ctx, time.Minute)
	require.Regexp(t, "can't run this command|no permissions", denial)
	require.NoError(t, admin.ACLSetUser(ctx, "shop", "+pexpire").Err())
	require.NoError(t, lease.Extend(ctx, time.Hour))

	assert.Greater(t, admin.PTTL(ctx, lockKey).Val(), time.Minute)
	isCapped := time.Until(lease.Until()) < time.Minute
	assert.Equal(t, strings.Contains(denial.Error(), ": ERR "), isCapped, denial)
	assert.NoError(t, lock.Unlock(ctx))
}

func documentedRules(ch locks.Chapter) string {
	switch {
	case ch.HasQueue:
		return production.LockRules + " " + production.FairRules
	case ch.IsReentrant:
		return production.LockRules + " " + production.ReentrantRules
	case ch.HasFencing:
		return production.LockRules + " " + production.FencingRules
	default:
		return production.LockRules
	}
}

// database is not the default, so that the clients need permission to select it.
const database = 1

// startWithUser starts a server that has the user shop, and returns an unrestricted client.
func startWithUser(t *testing.T, rules string) *redis.Client {
	redistest.NeedVersion(t, "7", "the documented ACL rules")
	admin := redistest.NewClient(t, &redis.Options{Addr: redistest.Start(t).Addr(), DB: database})
	rules = "on >pw " + rules + " " + production.OptionRules
	require.NoError(t, admin.ACLSetUser(ctx, "shop", strings.Fields(rules)...).Err())
	return admin
}

func testPermissions(t *testing.T, ch locks.Chapter, admins []*redis.Client) {
	holder, waiter := restrictedLocker(t, ch, admins), restrictedLocker(t, ch, admins)

	first, err := holder.Lock(ctx, "order:1", ttl)
	require.NoError(t, err)
	var second locks.Lock
	var wg sync.WaitGroup
	wg.Go(func() { second, err = waiter.Lock(t.Context(), "order:1", ttl) })
	if lease, ok := first.(locks.Lease); ok {
		require.NoError(t, lease.Extend(ctx, time.Minute))
	}
	for _, admin := range admins {
		// The holder alone sends fewer commands, so the waiter must have been refused and retried.
		retrying := func() bool { return redistest.CallCount(admin, "eval") > 5 }
		require.Eventually(t, retrying, waitTimeout, pollInterval)
	}
	require.NoError(t, first.Unlock(ctx))
	wg.Wait()
	require.NoError(t, err)
	require.NoError(t, second.Unlock(ctx))
}

func testSmallLockPermissions(t *testing.T, ch locks.Chapter, admins []*redis.Client) {
	locker := restrictedLocker(t, ch, admins)
	err := testenv.RetryTimeouts(ctx, testenv.NodeTimeout, func() error {
		lock, err := locker.TryLock(ctx, rand.Text(), ttl) // A node that times out can keep its key.
		if err != nil {
			return err
		}
		return lock.Unlock(ctx)
	})
	require.NoError(t, err)
}

// restrictedLocker connects to the admins' servers as the user shop.
func restrictedLocker(t *testing.T, ch locks.Chapter, admins []*redis.Client) locks.Locker {
	var nodes []redis.UniversalClient
	for _, admin := range admins {
		nodes = append(nodes, restrictedClient(t, admin))
	}
	return ch.New(locks.Options{RequestTimeout: 5 * time.Second}, nodes...)
}

func restrictedClient(t *testing.T, admin *redis.Client) *redis.Client {
	return redistest.NewClient(t, &redis.Options{
		Addr: admin.Options().Addr, DB: database,
		Username: "shop", Password: "pw", ClientName: "shop",
	})
}
