package fair_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// The whole queue waits for the woken waiter, so it must not retry at its polling interval.
func TestWokenWaiterRetriesQuickly(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		held, err := fair.New(w.AddClient("A", node).Redis()).TryLock(ctx, "order:1", time.Minute)
		require.NoError(w, err)
		time.AfterFunc(time.Second, func() { _ = held.Unlock(ctx) })

		b := w.AddClient("B", node)
		migrateSlot(w, b, time.Second, time.Second+time.Millisecond)
		locker := fair.New(b.Redis(), fair.WithBackoff(10*time.Millisecond, 10*time.Second))
		lock, err := locker.Lock(ctx, "order:1", time.Minute)
		require.NoError(w, err)
		assert.LessOrEqual(w, w.Now(), 1010*time.Millisecond)
		require.NoError(w, lock.Unlock(ctx))
	})
}

// An entry blocks a free lock now and expires soon, so its removal does not wait for the turn of
// the background retries.
func TestLeavingTheQueueIsRetriedOutOfTurn(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(redisKey, "another client", time.Hour)
		a := w.AddClient("A", node)
		locker := fair.New(a.Redis())
		a.LoseRequest(func(args []string) bool { return slices.Contains(args, "lock:dead") }, always)
		_, err := locker.TryLock(ctx, "dead", ttl) // its rollback takes the turn
		require.Error(w, err)

		const oneAttempt = 4 // with its resends
		a.LoseRequest(func(args []string) bool {
			return resp.Releases(args) && slices.Contains(args, redisKey)
		}, oneAttempt)
		waitCtx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, err = locker.Lock(waitCtx, "order:1", ttl)
		require.ErrorIs(w, err, fair.ErrNotAcquired)
		require.Zero(w, a.Redis().ZCard(ctx, queueKey).Val())
	})
}

// A's first attempt arrives after its Lock has timed out, and must not leave A in the queue.
func TestDelayedAttemptDoesNotRequeueWaiter(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(redisKey, "another client", time.Hour)
		a := w.AddClient("A", node)
		firstAttempt := a.DeliverLate(resp.Acquires)
		waitCtx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		_, err := fair.New(a.Redis()).Lock(waitCtx, "order:1", time.Minute)
		require.ErrorIs(w, err, fair.ErrNotAcquired)

		firstAttempt.Deliver()
		w.AdvanceTo(2100 * time.Millisecond)
		require.Zero(w, a.Redis().ZCard(ctx, queueKey).Val())
	})
}
