package watchdog_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// A's acquire is retried while its first copy is still in flight. A's key is then deleted, and B
// acquires and releases the lock. The delayed copy recreates A's key, so A's renewals succeed and A
// never learns of the loss.
func TestDelayedDuplicateAcquireHidesALoss(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		a, b := w.AddClient("A", node), w.AddClient("B", node)
		first := a.DeliverLate(resp.Acquires)
		var lock *watchdog.Lock
		a.Do(func() { lock, _ = watchdog.New(a.Redis()).TryLock(ctx, "order:1", ttl) })
		a.Partition() // breaks the connection, which causes a retry
		a.Heal()
		w.AdvanceTo(time.Second)
		node.Delete(redisKey)
		other, err := watchdog.New(b.Redis()).TryLock(ctx, "order:1", ttl)
		require.NoError(w, err)
		require.NoError(w, other.Unlock(ctx))
		first.Deliver()
		w.AdvanceTo(time.Minute)
		require.NoError(w, lock.Context().Err())
		require.NoError(w, lock.Unlock(ctx))
	})
}

// A nested Lock deadlocks until its deadline, because the watchdog keeps renewing the outer lock.
func TestNestedLockWaitsUntilItsDeadline(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		locker := watchdog.New(w.AddClient("A", w.AddNode("Redis")).Redis())
		outer, err := locker.Lock(ctx, "order:1", ttl)
		require.NoError(w, err)
		waitCtx, cancel := context.WithTimeout(ctx, 2*time.Minute)
		defer cancel()
		_, err = locker.Lock(waitCtx, "order:1", ttl)
		require.ErrorIs(w, err, watchdog.ErrNotAcquired)
		require.ErrorIs(w, err, context.DeadlineExceeded)
		require.Equal(w, 2*time.Minute, w.Now())
		require.NoError(w, outer.Unlock(ctx))
	})
}

// An unanswered command occupies its connection until ReadTimeout. With a pool of one, no renewal
// can be sent meanwhile and a short lease is lost. With two, it survives.
// Covers A9 in docs/faults.md.
func TestRenewalNeedsASpareConnection(t *testing.T) {
	for _, tt := range []struct {
		poolSize int
		wantLost bool
	}{
		{poolSize: 1, wantLost: true},
		{poolSize: 2, wantLost: false},
	} {
		t.Run(fmt.Sprint("PoolSize=", tt.poolSize), func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				a := w.AddClient("A", w.AddNode("Redis"), func(o *redis.Options) {
					o.PoolSize = tt.poolSize
				})
				lock, err := watchdog.New(a.Redis()).TryLock(ctx, "order:1", 6*time.Second)
				require.NoError(w, err)
				a.DeliverLate(resp.Extends) // never delivered
				w.AdvanceTo(time.Minute)
				require.Equal(w, tt.wantLost, lock.Context().Err() != nil)
				_ = lock.Unlock(ctx)
			})
		})
	}
}
