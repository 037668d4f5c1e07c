package monitor_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// Do is counted like Lock and Unlock. It joins all errors, cancels the work when the lease is lost,
// and releases after a panic.
func TestDo(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		c := w.AddClient("A", node)
		m := monitor.New()
		locker03 := monitor.Wrap(m, "orders", saferelease.New(c.Redis()), safeReleaseErrors)
		locker04 := monitor.Wrap(m, "orders", watchdog.New(c.Redis()), watchdogErrors)
		declined := errors.New("the card was declined")

		// The work succeeds.
		require.NoError(t, locker04.Do(ctx, "order:1", ttl, func(work context.Context) error {
			require.Equal(t, 1.0, scrape(t, m).sum("held"))
			return work.Err()
		}))

		// The work outlives the TTL and fails.
		var token string
		err := locker03.Do(ctx, "order:1", ttl, func(work context.Context) error {
			token = saferelease.FromContext(work).Token()
			time.Sleep(ttl + time.Second)
			require.NoError(t, work.Err(), "chapter 03 cannot report a loss")
			return declined
		})
		require.EqualError(t, err, `lock "order:1" with token `+token+`: the card was declined; `+
			saferelease.ErrExpired.Error())
		require.ErrorIs(t, err, declined)
		require.ErrorIs(t, err, saferelease.ErrExpired)

		// The lease is lost during the work.
		err = locker04.Do(ctx, "order:1", ttl, func(work context.Context) error {
			node.Delete("lock:order:1")
			<-work.Done()
			require.ErrorIs(t, context.Cause(work), watchdog.ErrLockLost)
			return nil
		})
		require.ErrorIs(t, err, watchdog.ErrLockLost)
		require.ErrorIs(t, err, watchdog.ErrExpired)

		// The work panics.
		panicking := func(context.Context) error { panic("in the work") }
		require.Panics(t, func() { _ = locker04.Do(ctx, "order:1", ttl, panicking) })
		require.Empty(t, node.Value("lock:order:1"))

		// The lock is busy, so the work does not run.
		held, err := locker04.TryLock(ctx, "order:1", ttl)
		require.NoError(t, err)
		short, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		err = locker03.Do(short, "order:1", ttl, panicking)
		require.ErrorIs(t, err, safeReleaseErrors.NotAcquired)
		require.NoError(t, held.Unlock(ctx))

		now := scrape(t, m)
		require.Equal(t, 5.0, now.sum("attempts_total", "outcome=acquired"))
		require.Equal(t, 3.0, now.sum("unlocks_total", "outcome=released"))
		require.Equal(t, 2.0, now.sum("unlocks_total", "outcome=expired"))
		require.Equal(t, 1.0, now.sum("leases_lost_total", "cause=outlived"))
		require.Equal(t, 1.0, now.sum("leases_lost_total", "cause=expired"))
		require.Zero(t, now.sum("held"))
	})
}

// This uses chapter 03, which has no lease context that could cancel the work instead of Do.
func TestDoCancelsWorkBeforeRelease(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		c := w.AddClient("A", w.AddNode("Redis"))
		var work context.Context
		checkRelease := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
			if work != nil { // this is the release
				require.Error(t, work.Err())
			}
			return next(ctx, cmd)
		}
		c.Redis().AddHook(sim.HookFunc(checkRelease))
		locker := monitor.Wrap(monitor.New(), "orders", saferelease.New(c.Redis()), safeReleaseErrors)
		require.NoError(t, locker.Do(ctx, "order:1", ttl, func(ctx context.Context) error {
			work = ctx
			return nil
		}))
	})
}

// overdueLease is a lease context just after a long pause of the process: its deadline has passed,
// but its timer has not run yet. Like the chapters' contexts, it notices that in Err.
type overdueLease struct {
	context.Context
	cancel  context.CancelCauseFunc
	overdue atomic.Bool
}

func (l *overdueLease) Err() error {
	if l.overdue.Load() {
		l.cancel(watchdog.ErrLockLost)
	}
	return l.Context.Err()
}

func TestDoNoticesLossImmediatelyAfterAPause(t *testing.T) {
	for name, isCancelled := range map[string]func(context.Context) bool{
		"Err": func(work context.Context) bool { return work.Err() != nil },
		"Done": func(work context.Context) bool {
			select {
			case <-work.Done():
				return true
			default:
				return false
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			lease := &overdueLease{}
			lease.Context, lease.cancel = context.WithCancelCause(t.Context())
			locker := wrapFake(monitor.New(), &fakeLock{lease: lease})
			err := locker.Do(ctx, "order:1", ttl, func(work context.Context) error {
				assert.False(t, isCancelled(work))
				lease.overdue.Store(true)
				assert.True(t, isCancelled(work))
				assert.ErrorIs(t, context.Cause(work), watchdog.ErrLockLost)
				return nil
			})
			assert.ErrorIs(t, err, watchdog.ErrLockLost)
		})
	}
}
