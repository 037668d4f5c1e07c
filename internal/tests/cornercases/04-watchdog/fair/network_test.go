package fair_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// B's wake-up is lost, so B acquires the lock at its next poll.
func TestPollingCoversLostWakeup(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
		lockInOrder(w, a, b, c)
		w.AdvanceTo(5 * time.Second)
		b.LoseMessages(1)
		a.release()
		w.AdvanceTo(5*time.Second + maxBackoff + time.Millisecond)
		require.NotNil(w, b.lock)
		w.AdvanceTo(8 * time.Second)
		b.release()
		w.AdvanceTo(10 * time.Second)
	})
	require.Len(t, order, 3)
}

// A stale wake-up arrives while A still holds the lock. B polls and keeps waiting.
func TestStaleWakeupIsHarmless(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
		lockInOrder(w, a, b)
		w.AdvanceTo(time.Second)
		for id, entry := range c.Redis().HGetAll(ctx, entriesKey).Val() {
			w.AdvanceTo(2 * time.Second)
			require.EqualValues(w, 1, publishWakeup(c.Redis(), id, entry))
		}
		w.AdvanceTo(5 * time.Second)
		a.release()
		w.AdvanceTo(6 * time.Second)
	})
	require.Equal(t, []string{"A 1ms", "B 5s"}, order)
}

// The replies to B's first attempts are lost. After the retries, B has one queue entry, ahead of C.
func TestRetryKeepsQueuePosition(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
		b.LoseReply(resp.Acquires, 2)
		lockInOrder(w, a, b, c)
		for i, holder := range []*client{a, b, c} {
			w.AdvanceTo(time.Duration(i+5) * time.Second)
			holder.release()
		}
	})
	require.Equal(t, []string{"A 1ms", "B 5s", "C 6s"}, order)
}

// The reply to B's enqueue is lost, so B retries and rolls the first copy back. That rollback
// arrives only after B has acquired the lock, and must not release it.
func TestDelayedRollbackSparesTheNewHolder(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
		b.LoseReply(enqueues, 1)
		late := b.DeliverLate(resp.Releases)
		lockInOrder(w, a, b, c)
		w.AdvanceTo(250 * time.Millisecond)
		a.release()
		w.AdvanceTo(300 * time.Millisecond)
		late.Deliver()
		w.AdvanceTo(5 * time.Second)
		b.release()
		w.AdvanceTo(6 * time.Second)
	})
	require.Equal(t, []string{"A 1ms", "B 250ms", "C 5s"}, order)
}

// A releases between B's enqueue, whose reply is lost, and its retry. B gets a full TTL.
func TestReleaseDuringEnqueueRetry(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
		b.LoseReply(enqueues, 1)
		copies := 0
		retry := b.DeliverLate(func(args []string) bool {
			if enqueues(args) {
				copies++
			}
			return copies == 2
		})
		lockInOrder(w, a, b, c)
		w.AdvanceTo(300 * time.Millisecond)
		a.release()
		w.AdvanceTo(400 * time.Millisecond)
		retry.Deliver()
		w.AdvanceTo(8 * time.Second)
		require.Greater(w, w.Nodes()[0].TTL(redisKey), 20*time.Second)
		b.release()
		w.AdvanceTo(9 * time.Second)
	})
	require.Equal(t, []string{"A 1ms", "B 400ms", "C 8s"}, order)
}

// B acquires the lock on a retry and extends it. The delayed first copy must not shorten the TTL.
func TestDelayedDuplicateKeepsExtendedTTL(t *testing.T) {
	simulate(t, func(w *sim.World, a, b, _, _ *client) {
		late := b.DeliverLate(enqueues)
		lockInOrder(w, a, b)
		w.AdvanceTo(200 * time.Millisecond)
		a.release()
		b.Partition()
		b.Heal()
		w.AdvanceTo(time.Second)
		require.NoError(w, b.lock.Extend(ctx, time.Hour))
		late.Deliver()
		require.Greater(w, w.Nodes()[0].TTL(redisKey), 59*time.Minute)
	})
}
