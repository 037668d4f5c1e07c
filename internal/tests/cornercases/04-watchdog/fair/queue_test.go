package fair_test

import (
	"context"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// Waiters acquire the lock in order of arrival, each at the instant of the previous release.
func TestHandoffIsFIFOAndImmediate(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, d *client) {
		lockInOrder(w, a, b, c, d)
		for i, holder := range []*client{a, b, c, d} {
			w.AdvanceTo(time.Duration(i+1)*10*time.Second + 7*time.Millisecond)
			holder.release()
		}
	})
	require.Equal(t, []string{"A 1ms", "B 10.007s", "C 20.007s", "D 30.007s"}, order)
}

// The holder crashes. The first waiter acquires the lock as soon as the key expires.
func TestCrashedHolderBlocksUntilItsKeyExpires(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
		lockInOrder(w, a, b, c)
		w.AdvanceTo(5 * time.Second)
		a.Crash()
		w.AdvanceTo(40 * time.Second)
	})
	require.Len(t, order, 2)
	require.Regexp(t, `^B 30\.00`, order[1])
}

// B and C crash while waiting. D acquires the lock when their queue entries have expired.
func TestCrashedWaitersAreSkipped(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, d *client) {
		lockInOrder(w, a, b, c, d)
		w.AdvanceTo(5 * time.Second)
		b.Crash()
		c.Crash()
		w.AdvanceTo(6 * time.Second)
		a.release()
		w.AdvanceTo(5*time.Second + entryTTL + maxBackoff + 10*time.Millisecond)
	})
	require.Len(t, order, 2)
	require.Regexp(t, `^D [78]`, order[1])
}

// B and C are paused while waiting. Together they delay D by at most one entry and one poll.
func TestPausedWaitersAreSkipped(t *testing.T) {
	simulate(t, func(w *sim.World, a, b, c, d *client) {
		lockInOrder(w, a, b, c, d)
		w.AdvanceTo(5 * time.Second)
		b.Freeze()
		c.Freeze()
		w.AdvanceTo(5*time.Second + time.Millisecond)
		a.release()
		w.AdvanceTo(5*time.Second + entryTTL + maxBackoff + 10*time.Millisecond)
		require.NotNil(w, d.lock)
	})
}

// B's queue entry has expired but has not been removed yet. The release skips it and wakes C.
func TestReleaseSkipsExpiredEntry(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
		c.locker = fair.New(c.Redis(), fair.WithBackoff(time.Second, time.Minute))
		lockInOrder(w, a, b, c)
		w.AdvanceTo(500 * time.Millisecond)
		b.Freeze()
		w.AdvanceTo(6 * time.Second)
		a.release()
		w.AdvanceTo(7 * time.Second)
	})
	require.Equal(t, []string{"A 1ms", "C 6s"}, order)
}

// B pauses. C's polls keep the queue's keys alive, and C gives up before B's entry expires. That
// entry stays in the queue, but does not keep the free lock busy.
func TestTryLockPassesTheLastExpiredEntry(t *testing.T) {
	simulate(t, func(w *sim.World, a, b, c, d *client) {
		lockInOrder(w, a, b)
		b.Freeze()
		waitCtx, cancel := context.WithCancel(ctx)
		time.AfterFunc(entryTTL-maxBackoff, cancel)
		_, err := c.locker.Lock(waitCtx, "order:1", ttl)
		require.ErrorIs(w, err, context.Canceled)
		w.AdvanceTo(entryTTL + 2*maxBackoff)
		a.release()
		w.AdvanceTo(entryTTL + 2*maxBackoff + 100*time.Millisecond)
		require.EqualValues(w, 1, d.Redis().ZCard(ctx, queueKey).Val(), "B's entry remains")
		lock, err := d.locker.TryLock(ctx, "order:1", ttl)
		require.NoError(w, err)
		require.NoError(w, lock.Unlock(ctx))
	})
}

// The holder's key expires while B's poll is delayed. The lock is free, but neither the next waiter
// nor a TryLock overtakes B.
func TestFreeLockIsKeptForFirstWaiter(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, d *client) {
		lockInOrder(w, a, b, c)
		w.AdvanceTo(5 * time.Second)
		a.Crash()
		w.AdvanceTo(29900 * time.Millisecond)
		late := b.DeliverLate(resp.Acquires)
		w.AdvanceTo(30100 * time.Millisecond)
		_, err := d.locker.TryLock(ctx, "order:1", ttl)
		require.ErrorIs(w, err, fair.ErrNotAcquired)
		w.AdvanceTo(30600 * time.Millisecond) // C has polled by now
		late.Deliver()
		w.AdvanceTo(35 * time.Second)
	})
	require.Equal(t, []string{"A 1ms", "B 30.6s"}, order)
}

// B's Lock times out at 5.101s. Whatever is in flight at that moment, C is not delayed.
func TestTimedOutWaiterDoesNotDelayTheNext(t *testing.T) {
	for name, tt := range map[string]struct {
		steps    func(w *sim.World, a, b, c *client)
		wantNext string // a pattern for the second acquisition
	}{
		"before the release": {
			steps: func(w *sim.World, a, _, _ *client) {
				w.AdvanceTo(6 * time.Second)
				a.release()
			},
			wantNext: `C 6s`,
		},
		"with its wake-up pending": {
			steps: func(w *sim.World, a, b, _ *client) {
				w.AdvanceTo(5 * time.Second)
				b.Freeze()
				a.release()
				w.AdvanceTo(5200 * time.Millisecond)
				b.Thaw() // the wake-up arrives after B's deadline
			},
			wantNext: `C 5\.(2|1\d+)s`, // earlier if C polls after B's entry has expired
		},
		"with its last poll in flight": {
			steps: func(w *sim.World, a, b, c *client) {
				w.AdvanceTo(4500 * time.Millisecond) // B polls at least twice a second
				late := b.DeliverLate(resp.Acquires)
				w.AdvanceTo(5500 * time.Millisecond)
				late.Deliver()
				w.AdvanceTo(5600 * time.Millisecond)
				require.EqualValues(w, 1, c.Redis().ZCard(ctx, queueKey).Val(), "only C waits")
				w.AdvanceTo(6 * time.Second)
				a.release()
			},
			wantNext: `C 6s`,
		},
		"after the release, with all its polls lost": {
			steps: func(w *sim.World, a, b, _ *client) {
				w.AdvanceTo(4 * time.Second)
				b.LoseRequest(resp.Acquires, always)
				w.AdvanceTo(4900 * time.Millisecond)
				a.release()
			},
			wantNext: `C 5\.1`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
				b.timeout = 5 * time.Second
				lockInOrder(w, a, b, c)
				tt.steps(w, a, b, c)
				w.AdvanceTo(10 * time.Second)
			})
			require.Len(t, order, 2)
			require.Regexp(t, "^"+tt.wantNext, order[1])
		})
	}
}

// C polls often, so its queue entry is short-lived. That must not shorten the other entries.
func TestShortEntryDoesNotExpireTheQueue(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, d *client) {
		c.locker = fair.New(c.Redis(), fair.WithBackoff(time.Millisecond, 10*time.Millisecond))
		c.timeout = 10 * time.Millisecond
		lockInOrder(w, a, b, c, d) // B has not polled again yet
		w.AdvanceTo(3 * time.Second)
		a.release()
		w.AdvanceTo(4 * time.Second)
		b.release()
		w.AdvanceTo(5 * time.Second)
	})
	require.Equal(t, []string{"A 1ms", "B 3s", "D 4s"}, order)
}

// The lifetime of a queue entry is derived from the maximum backoff, which may be arbitrarily long.
func TestHugeBackoffDoesNotOverflow(t *testing.T) {
	simulate(t, func(w *sim.World, a, _, _, _ *client) {
		w.Nodes()[0].Set(redisKey, "another client", time.Second)
		a.locker = fair.New(a.Redis(), fair.WithBackoff(time.Nanosecond, math.MaxInt64))
		lockInOrder(w, a)
		w.AdvanceTo(2 * time.Second)
		require.NotNil(w, a.lock)
	})
}

// B's TTL is shorter than its polling interval. B is next even if its wake-up is lost.
func TestTTLShorterThanPollInterval(t *testing.T) {
	for _, tt := range []struct {
		lostWakeups int
		wantNext    string // a pattern for the second acquisition
	}{
		{lostWakeups: 0, wantNext: "^B 3s"},
		{lostWakeups: 1, wantNext: "^B ([5-9]|10)"}, // at its next poll
	} {
		order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
			b.locker = fair.New(b.Redis(), fair.WithBackoff(time.Second, 10*time.Second))
			b.ttl = time.Second
			lockInOrder(w, a, b, c)
			w.AdvanceTo(3 * time.Second)
			b.LoseMessages(tt.lostWakeups)
			a.release()
			w.AdvanceTo(11 * time.Second)
		})
		require.Len(t, order, 2)
		require.Regexp(t, tt.wantNext, order[1])
	}
}
