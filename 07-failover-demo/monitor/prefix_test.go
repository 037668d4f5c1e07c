package monitor_test

import (
	"fmt"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/07-failover-demo/monitor"
	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/redistest"
)

// The last two overlap with the names of the locks' auxiliary keys.
var keyPrefixes = []string{"lock:", "", "shop:", "{shop}:", `a*[b]?\:`, "f", "q"}

func TestHookWithKeyPrefix(t *testing.T) {
	for _, prefix := range keyPrefixes {
		t.Run(fmt.Sprintf("%q", prefix), func(t *testing.T) {
			m, rdb := newHookedRedis(t)
			checkHookCounts(t, m, fair.New(rdb, fair.WithKeyPrefix(prefix)))
			m, rdb = newHookedRedis(t)
			checkHookCounts(t, m, newFencedLocker(t, rdb, prefix))
		})
	}
}

// The audit finds the locks under any prefix. It must not report counters, queues or guarded
// values: an operator who deleted a counter as a "lock without a TTL" would break fencing.
func TestAuditWithKeyPrefix(t *testing.T) {
	t.Parallel()
	for _, prefix := range keyPrefixes {
		t.Run(fmt.Sprintf("%q", prefix), func(t *testing.T) {
			rdb := redistest.Start(t).Client(t)
			var held []string
			for _, name := range []string{"a", "{a}", "a}", "{}a"} {
				holdFencedLock(t, rdb, prefix, name)
				holdFairLockWithWaiter(t, rdb, prefix, name+"-fair")
				held = append(held, prefix+name, prefix+name+"-fair")
			}
			require.NoError(t, rdb.Set(ctx, prefix+"{stuck}", "token", 0).Err())

			limits := monitor.Limits{Pattern: monitor.KeyPattern(prefix)}
			report, err := monitor.Audit(ctx, rdb, limits)
			require.NoError(t, err)
			assert.ElementsMatch(t, held, keyNames(report.Oldest))
			assert.Equal(t, []string{prefix + "{stuck}"}, keyNames(report.NoTTL))
			assert.Empty(t, keyNames(report.WrongType))

			m := monitor.New()
			watchOnce(t, m, rdb, limits)
			assert.EqualValues(t, len(held)+1, scrape(t, m).sum("audit_locks"))
			assert.EqualValues(t, 1, scrape(t, m).sum("audit_locks_without_ttl"))
		})
	}
}

func TestAuditKeepsLocksNamedLikeAuxiliaryKeys(t *testing.T) {
	_, rdb := newHookedRedis(t)
	names := []string{"fence:{a}", "queue:{a}", "places:{a}", "guard:a"}
	for _, name := range names {
		require.NoError(t, rdb.Set(ctx, name, "token", ttl).Err())
	}
	require.NoError(t, rdb.Set(ctx, "fence:no-hash-tag", "token", 0).Err())

	report, err := monitor.Audit(ctx, rdb, monitor.Limits{Pattern: monitor.KeyPattern("")})
	require.NoError(t, err)
	assert.ElementsMatch(t, names, keyNames(report.Oldest))
	assert.Equal(t, []string{"fence:no-hash-tag"}, keyNames(report.NoTTL))
}

func TestKeyPatternMatchesThePrefixLiterally(t *testing.T) {
	t.Parallel()
	rdb := redistest.Start(t).Client(t)
	prefixes := []string{"a:", "*:", "?:", "[a]:", `\a:`}
	for _, prefix := range prefixes {
		require.NoError(t, rdb.Set(ctx, prefix+"1", "token", 0).Err())
	}
	for _, prefix := range prefixes {
		assert.Equal(t, []string{prefix + "1"}, rdb.Keys(ctx, monitor.KeyPattern(prefix)).Val())
	}
}

func newFencedLocker(t *testing.T, rdb *redis.Client, prefix string) *failover.Locker {
	locker, err := failover.New([]redis.UniversalClient{rdb}, failover.WithKeyPrefix(prefix))
	require.NoError(t, err)
	return locker
}

// holdFencedLock creates a lock key, a fencing counter and a guarded value.
func holdFencedLock(t *testing.T, rdb *redis.Client, prefix, name string) {
	lock, err := newFencedLocker(t, rdb, prefix).Lock(ctx, name, ttl)
	require.NoError(t, err)
	t.Cleanup(func() { _ = lock.Unlock(ctx) })
	require.NoError(t, failover.NewGuard(rdb).Write(ctx, name, "value", lock.Fence()))
}

// holdFairLockWithWaiter creates a lock key and the two keys of its queue.
func holdFairLockWithWaiter(t *testing.T, rdb *redis.Client, prefix, name string) {
	wantKeys := rdb.DBSize(ctx).Val() + 3
	locker := fair.New(rdb, fair.WithKeyPrefix(prefix))
	lock, err := locker.Lock(ctx, name, ttl)
	require.NoError(t, err)

	waiterDone := make(chan struct{})
	go func() {
		defer close(waiterDone)
		_, _ = locker.Lock(t.Context(), name, ttl)
	}()
	t.Cleanup(func() {
		<-waiterDone
		_ = lock.Unlock(ctx)
	})
	require.Eventually(t, func() bool { return rdb.DBSize(ctx).Val() >= wantKeys }, waitFor, tick)
}
