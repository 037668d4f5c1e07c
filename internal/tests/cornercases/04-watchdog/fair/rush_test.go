package fair_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// A rush is a stream of callers, far more than the lock can serve.
type rush struct {
	roundTrip time.Duration
	deadline  time.Duration  // of each call's context
	maxWait   *time.Duration // WithMaxWait, if set
	newLocker bool           // each caller has its own Locker
}

// run returns the callers that acquired the lock, numbered in order of arrival.
func (r rush) run(t *testing.T, ch locks.Chapter) (winners []int) {
	const length, hold = 2 * time.Second, 100 * time.Millisecond
	interval := r.roundTrip / 4
	if sim.RaceDetector {
		interval *= 2
	}
	sim.Run(t, func(w *sim.World) {
		manyConns := func(o *redis.Options) { o.PoolSize = 100 }
		rdb := w.AddClient("A", w.AddNode("Redis"), manyConns).Redis()
		rdb.AddHook(latency(r.roundTrip))
		shared := ch.New(locks.Options{MaxWait: r.maxWait}, rdb)

		var holders atomic.Int32
		var wg sync.WaitGroup
		for caller := 0; w.Now() < length; caller++ {
			wg.Go(func() {
				locker := shared
				if r.newLocker {
					locker = ch.New(locks.Options{MaxWait: r.maxWait}, rdb)
				}
				waitCtx, cancel := context.WithTimeout(ctx, r.deadline)
				defer cancel()
				lock, err := locker.Lock(waitCtx, "order:1", ttl)
				if err != nil {
					return
				}
				assert.EqualValues(w, 1, holders.Add(1), "two holders")
				winners = append(winners, caller)
				time.Sleep(hold)
				holders.Add(-1)
				assert.NoError(w, lock.Unlock(ctx))
			})
			time.Sleep(interval)
		}
		wg.Wait()
	})
	return winners
}

// latency returns a hook that delays each script and its reply by half a round trip.
func latency(roundTrip time.Duration) sim.HookFunc {
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if cmd.Name() != "eval" {
			return next(ctx, cmd)
		}
		time.Sleep(roundTrip / 2)
		defer time.Sleep(roundTrip / 2)
		return next(context.WithoutCancel(ctx), cmd) // It is already on its way.
	}
}

// In a rush, the first waiter is always about to give up. The lock must not stay free for it.
func TestRushIsServedInOrder(t *testing.T) {
	const ms = time.Millisecond
	for name, r := range map[string]rush{
		"no wait":                 {roundTrip: 10 * ms, deadline: time.Minute, maxWait: new(0 * ms)},
		"wait below a round trip": {roundTrip: 10 * ms, deadline: time.Minute, maxWait: new(ms)},
		"limited wait":            {roundTrip: 10 * ms, deadline: time.Minute, maxWait: new(200 * ms)},
		"deadline":                {roundTrip: 10 * ms, deadline: 200 * ms},
		"deadline, far Redis":     {roundTrip: 60 * ms, deadline: 400 * ms},
		"a Locker for each call":  {roundTrip: 10 * ms, deadline: 200 * ms, newLocker: true},
		"time for one attempt":    {roundTrip: 10 * ms, deadline: 15 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			polling, queued := r.run(t, locks.Production04), r.run(t, locks.Fair)
			t.Logf("%d grants, and %d without a queue", len(queued), len(polling))
			require.GreaterOrEqual(t, len(polling), 10)
			assert.GreaterOrEqual(t, len(queued), len(polling)*8/10)
			assert.IsIncreasing(t, queued)
		})
	}
}

// A wait of zero neither joins the queue nor overtakes it, and takes one command.
func TestZeroWaitDoesNotQueue(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
		c.locker = fair.New(c.Redis(), fair.WithMaxWait(0))
		lockInOrder(w, a, b)
		slow := b.DeliverLate(resp.Acquires)
		a.release()

		var commands atomic.Int32
		c.Redis().Ping(ctx)
		c.Redis().AddHook(sim.HookFunc(
			func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				commands.Add(1)
				return next(ctx, cmd)
			}))
		_, err := c.locker.Lock(ctx, "order:1", ttl)
		require.ErrorIs(w, err, fair.ErrNotAcquired)
		assert.EqualValues(w, 1, commands.Load())
		assert.EqualValues(w, 1, a.Redis().ZCard(ctx, queueKey).Val(), "only B is queued")
		slow.Deliver()
		w.AdvanceTo(time.Second)
	})
	require.Len(t, order, 2)
	require.Regexp(t, "^B ", order[1])
}

// B keeps its position until just before its deadline, however short that is.
func TestWaiterKeepsItsPositionUntilItsLastAttempt(t *testing.T) {
	for _, timeout := range []time.Duration{20 * time.Millisecond, 10 * time.Second} {
		releaseAt := time.Second + timeout - 6*time.Millisecond
		order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
			lockInOrder(w, a)
			b.timeout = timeout
			w.AdvanceTo(time.Second)
			b.Do(b.acquire)
			c.Do(c.acquire)
			w.AdvanceTo(releaseAt)
			a.release()
			w.AdvanceTo(releaseAt + time.Second)
		})
		require.Equal(t, []string{"A 1ms", fmt.Sprint("B ", releaseAt)}, order)
	}
}

// B leaves in time for a late timer, although its round trips take no time.
func TestWaiterLeavesBeforeItsDeadline(t *testing.T) {
	simulate(t, func(w *sim.World, a, b, _, _ *client) {
		b.timeout = time.Second
		lockInOrder(w, a, b)
		w.AdvanceTo(1098 * time.Millisecond)
		assert.Zero(w, a.Redis().ZCard(ctx, queueKey).Val())
	})
}

// B cannot leave the queue, as when its pool is full. Its entry does not outlast its wait.
func TestEntryExpiresWithTheWait(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
		b.timeout = time.Second
		lockInOrder(w, a, b, c)
		w.AdvanceTo(time.Second)
		b.Partition()
		w.AdvanceTo(1200 * time.Millisecond)
		a.release()
		w.AdvanceTo(5 * time.Second)
	})
	require.Equal(t, []string{"A 1ms", "C 1.2s"}, order)
}

// B's first attempt, as on a new connection, or one of its polls takes 900 ms. That says little
// about the next round trip, so B stays ahead of C.
func TestOneSlowAttemptDoesNotCostThePosition(t *testing.T) {
	for name, slowFrom := range map[string]time.Duration{"first": 0, "poll": 200 * time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			order := simulate(t, func(w *sim.World, a, b, c, _ *client) {
				b.timeout = 2500 * time.Millisecond
				var slowed atomic.Bool
				isSlow := func(args []string) bool {
					return resp.Any(args) && w.Now() >= slowFrom && !slowed.Swap(true)
				}
				b.Redis().AddHook(sim.DelayReplies(isSlow, 900*time.Millisecond))
				lockInOrder(w, a, b, c)
				w.AdvanceTo(2 * time.Second)
				a.release()
				w.AdvanceTo(3 * time.Second)
			})
			require.Equal(t, []string{"A 1ms", "B 2s"}, order)
		})
	}
}

// The Locker's latest attempt was slow, so B seems to have no time to queue. Its own attempt shows
// that it has.
func TestWaiterJoinsAfterAStaleEstimate(t *testing.T) {
	order := simulate(t, func(w *sim.World, a, b, _, _ *client) {
		lockInOrder(w, a)
		w.Nodes()[0].Set("lock:other", "token", 0)
		otherCtx, cancel := context.WithCancel(ctx)
		defer cancel()
		go b.locker.Lock(otherCtx, "other", ttl) // This also keeps the subscription open.
		w.AdvanceTo(100 * time.Millisecond)
		slowPoll := b.DeliverLate(resp.Acquires)
		w.AdvanceTo(time.Second)
		slowPoll.Deliver()

		w.AdvanceTo(1001 * time.Millisecond)
		b.timeout = 200 * time.Millisecond
		b.Do(b.acquire)
		w.AdvanceTo(1100 * time.Millisecond)
		a.release()
		w.AdvanceTo(2 * time.Second)
	})
	require.Equal(t, []string{"A 1ms", "B 1.1s"}, order)
}
