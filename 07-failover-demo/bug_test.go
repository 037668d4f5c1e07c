// To simulate a GC pause, advance only the servers' clocks: the keys expire while the holder and
// its watchdog do nothing. The helpers are in lock_test.go.

package failover_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock"
	failover "example.com/redislock/07-failover-demo"
)

// The bug: A checks its lease, pauses until it has expired, and then overwrites B's update.
func TestBug_PausedHolderOverwritesNewerData(t *testing.T) {
	database := miniredis.RunT(t)
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		storage := connect(t, database)
		err := redlock.Do(t.Context(), nodes, name, ttl, func(ctx context.Context) error {
			require.NoError(t, ctx.Err(), "A checks its lease and then pauses")
			for _, server := range servers {
				server.FastForward(ttl)
			}
			require.NoError(t, redlock.Do(ctx, nodes, name, ttl, func(ctx context.Context) error {
				return storage.Set(ctx, name, "from B", 0).Err()
			}))
			return storage.Set(ctx, name, "from A", 0).Err() // A resumes.
		})
		assert.ErrorIs(t, err, redlock.ErrLost, "A finds out too late")
		assert.Equal(t, "from A", storage.Get(t.Context(), name).Val(), "B's update is lost")
	})
}

// The fix: the same pause, but the storage has seen B's higher fencing token and rejects A's write.
func TestFix_FencingTokenRejectsStaleWrite(t *testing.T) {
	database := miniredis.RunT(t)
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		storage := connect(t, database)
		err := failover.Do(t.Context(), nodes, name, ttl, func(ctx context.Context, a int64) error {
			require.NoError(t, ctx.Err(), "A checks its lease and then pauses")
			for _, server := range servers {
				server.FastForward(ttl)
			}
			err := failover.Do(ctx, nodes, name, ttl, func(ctx context.Context, b int64) error {
				_, err := failover.Write(ctx, storage, name, "from B", b)
				return err
			})
			require.NoError(t, err)
			accepted, err := failover.Write(ctx, storage, name, "from A", a) // A resumes.
			assert.False(t, accepted)
			return err
		})
		assert.ErrorIs(t, err, failover.ErrLost)
		assert.Equal(t, "from B", database.HGet("guard:"+name, "value"))
	})
}

// A second bug: with the counter alone, a Redis that has lost its data repeats a fence.
func TestBug_LostCounterRepeatsAFence(t *testing.T) {
	server := miniredis.RunT(t)
	synctest.Test(t, func(t *testing.T) {
		nodes := []redis.UniversalClient{connect(t, server)}
		a, acquired, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)
		require.True(t, acquired)
		restartEmpty(server)

		b, _, err := failover.Acquire(t.Context(), nodes, key, "B", ttl)
		require.NoError(t, err)
		assert.Equal(t, a.Fence, b.Fence, "the storage cannot tell A from B")
	})
}

// Its fix: TryLock also raises the fence to the clock, which has moved on during the restart.
func TestFix_FenceRisesAfterALostCounter(t *testing.T) {
	server := miniredis.RunT(t)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(30 * 365 * 24 * time.Hour) // The virtual clock starts in 2000; see fenceFloor.
		nodes := []redis.UniversalClient{connect(t, server)}
		a, err := failover.TryLock(t.Context(), nodes, name, ttl)
		require.NoError(t, err)
		defer a.Unlock(t.Context())
		restartEmpty(server)

		b, err := failover.TryLock(t.Context(), nodes, name, ttl)
		require.NoError(t, err)
		defer b.Unlock(t.Context())
		assert.Greater(t, b.Fence(), a.Fence())
	})
}

func restartEmpty(server *miniredis.Miniredis) {
	server.FlushAll()
	time.Sleep(time.Second)
}
