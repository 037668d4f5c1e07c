package realservers_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

// By default, Redis only takes snapshots, so kill -9 resets the counter to an older value.
// Covers F3 in docs/faults.md.
func TestFencesRiseAfterACrashWithDefaultPersistence(t *testing.T) {
	t.Parallel()
	small, production := locks.Small07, locks.Production07
	for name, turns := range map[string][]locks.Chapter{
		"lock.go":    {small, small},
		"production": {production, production},
		"both":       {small, production, small},
	} {
		t.Run(name, func(t *testing.T) {
			server := redistest.Start(t, "--save", "3600 1")
			last := nextFence(t, turns[0], server)
			require.NoError(t, server.Client(t).Save(ctx).Err())
			saved := last

			for _, ch := range turns {
				for range 3 {
					fence := nextFence(t, ch, server)
					require.Greater(t, fence, last, ch.Name())
					last = fence
				}
				server.Restart()
				counter, err := server.Client(t).Get(ctx, "fence:{"+lockKey+"}").Int64()
				require.NoError(t, err)
				require.Equal(t, saved, counter, "the crash lost no increment")
			}
		})
	}
}

// nextFence acquires and releases the lock.
func nextFence(t *testing.T, ch locks.Chapter, server *redistest.Server) (fence int64) {
	rdb := server.Client(t)
	locker := ch.New(locks.Options{RequestTimeout: requestTimeout}, rdb)
	err := testenv.RetryTimeouts(ctx, testenv.NodeTimeout, func() error {
		rdb.Del(ctx, lockKey) // A node that times out can keep its key.
		lock, err := locker.TryLock(ctx, "order:1", ttl)
		if err != nil {
			return err
		}
		fence = locks.FenceOf(lock)
		return lock.Unlock(ctx)
	})
	require.NoError(t, err)
	return fence
}
