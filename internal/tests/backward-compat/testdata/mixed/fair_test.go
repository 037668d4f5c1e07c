package mixed

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	v4fair "example.com/redislock/released/4683477/04-watchdog/fair"
	v3fair "example.com/redislock/released/c1459f7/04-watchdog/fair"
	v2fair "example.com/redislock/released/e31c5a0/04-watchdog/fair"
	v5fair "example.com/redislock/released/e9d5efc/04-watchdog/fair"
)

// The fair lock of e31c5a0 hands the key to the next waiter, which treats a message with its token
// as a grant. Later ones only wake that waiter. Mixed on a healthy server, they must keep mutual
// exclusion and make progress; FIFO order is not guaranteed.
var fairVersions = map[string]opener{
	v2:              single(v2fair.New),
	v3:              single(v3fair.New),
	v4:              single(v4fair.New),
	v5:              single(v5fair.New),
	"current":       single(fair.New),
	v2 + "-named":   single(v2fair.New, v2fair.WithHolder(holderName)),
	"current-named": single(fair.New, fair.WithHolder(holderName)),
}

// Each version hands the lock to each version, and the waiter then owns the key in Redis.
func TestMixedFairHandoff(t *testing.T) {
	for from, openHolder := range fairVersions {
		for to, openWaiter := range fairVersions {
			t.Run(from+" to "+to, func(t *testing.T) {
				t.Parallel()
				ctx, cancel := context.WithTimeout(t.Context(), ttl/2) // expiry must not be needed
				defer cancel()
				server := redistest.Start(t)
				admin := server.Client(t)
				holder, waiter := openHolder(t, server.Client(t)), openWaiter(t, server.Client(t))
				first, err := holder.lock(ctx)
				require.NoError(t, err)

				var second locks.Lock
				var wg sync.WaitGroup
				wg.Go(func() { second, err = waiter.lock(ctx) })
				queued := func() bool { return admin.ZCard(ctx, queueKey).Val() == 1 }
				require.Eventually(t, queued, ttl, 5*time.Millisecond)
				require.NoError(t, first.Unlock(ctx))
				wg.Wait()

				require.NoError(t, err)
				assert.Equal(t, tokenOf(second), admin.Get(ctx, lockKey).Val())
				require.NoError(t, second.Unlock(ctx))
				assert.Empty(t, admin.Keys(ctx, "*").Val())
			})
		}
	}
}

// The release of e31c5a0 sets the key to the next waiter's reservation. A current waiter must take
// the lock from there at once: it may not wait for the reservation to expire, or be overtaken.
func TestFairWaiterClaimsItsReservation(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		ctx, cancel := context.WithTimeout(context.Background(), ttl/2)
		defer cancel()
		node := w.AddNode("Redis")
		holder := fairVersions[v2](w, w.AddClient("A", node).Redis())
		waiter := fairVersions["current"](w, w.AddClient("B", node).Redis())
		first, err := holder.lock(ctx)
		require.NoError(w, err)

		var second locks.Lock
		var wg sync.WaitGroup
		wg.Go(func() { second, err = waiter.lock(ctx) })
		time.Sleep(time.Second) // B joins the queue
		released := time.Now()
		require.NoError(w, first.Unlock(ctx))
		_, overtakeErr := holder.tryLock(ctx)
		wg.Wait()

		require.NoError(w, err)
		assert.ErrorIs(w, overtakeErr, v2fair.ErrNotAcquired)
		assert.Zero(w, time.Since(released), "B waited for a poll or an expiry")
		assert.Equal(w, tokenOf(second), node.Value(lockKey))
		require.NoError(w, second.Unlock(ctx))
	})
}

// All versions contend for one lock, while further waiters join the queue and give up.
func TestMixedFairContention(t *testing.T) {
	t.Parallel()
	const rounds = 10
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	server := redistest.Start(t)
	admin := server.Client(t)

	var holders, counter, increments atomic.Int64
	increment := func(lock locks.Lock) {
		assert.EqualValues(t, 1, holders.Add(1), "mutual exclusion was violated")
		value := counter.Load()
		time.Sleep(2 * time.Millisecond)
		assert.Equal(t, tokenOf(lock), admin.Get(ctx, lockKey).Val())
		counter.Store(value + 1)
		increments.Add(1)
		holders.Add(-1)
		assert.NoError(t, lock.Unlock(ctx))
	}

	var wg sync.WaitGroup
	for name, open := range fairVersions {
		l := open(t, server.Client(t))
		wg.Go(func() {
			for range rounds {
				lock, err := l.lock(ctx)
				if !assert.NoError(t, err, name) {
					return
				}
				increment(lock)
			}
		})
		wg.Go(func() {
			for range rounds {
				short, cancel := context.WithTimeout(ctx, rand.N(30*time.Millisecond))
				if lock, err := l.lock(short); err == nil {
					increment(lock)
				}
				cancel()
			}
		})
	}
	wg.Wait()
	assert.Equal(t, increments.Load(), counter.Load())
}
