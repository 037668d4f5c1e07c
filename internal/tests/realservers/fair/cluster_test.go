package fair_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/redistest"
)

func TestQueueWorksOnACluster(t *testing.T) {
	cluster := redistest.StartCluster(t)
	rdb := cluster.Client(t)
	locker := fair.New(rdb)

	t.Run("the queue is in the lock's slot", func(t *testing.T) {
		for _, name := range []string{"a", "a}b", "{x}", "a{}b", "}{"} {
			lock, err := locker.Lock(ctx, name, ttl)
			require.NoError(t, err, name)
			require.NoError(t, lock.Unlock(ctx), name)
		}
	})
	t.Run("handoff", func(t *testing.T) {
		held := mustLock(t, locker)
		waiter := startSubscribedWaiter(t, cluster.Primary.Client(t), fair.New(rdb, rarePolling))
		require.Less(t, handOff(t, held, waiter), slack)
	})
	t.Run("release during a slot migration", func(t *testing.T) {
		held := mustLock(t, locker)
		cluster.BeginMigration(lockKey)
		require.NoError(t, held.Unlock(ctx))
	})
}
