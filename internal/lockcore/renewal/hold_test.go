package renewal

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore"
)

// fakeLease succeeds unless it has a fault. It ignores cancellation, like a renewal that is slow to notice it.
type fakeLease struct {
	latency  time.Duration
	fault    func() error // optional; replaces each renewal
	onChange func(lockcore.Validity)
	renewals atomic.Int32
	busy     atomic.Bool
	overlap  atomic.Bool
}

func (*fakeLease) Token() string                            { return "token" }
func (*fakeLease) Validity() lockcore.Validity              { return newValidity(time.Now(), time.Minute) }
func (l *fakeLease) Watch(onChange func(lockcore.Validity)) { l.onChange = onChange }

func (l *fakeLease) Renew(_ context.Context, ttl time.Duration) error {
	l.renewals.Add(1)
	if l.fault != nil {
		return l.fault()
	}
	sentAt := time.Now()
	l.roundTrip()
	l.onChange(newValidity(sentAt, ttl))
	return nil
}

func (l *fakeLease) Release(context.Context) error {
	l.roundTrip()
	return nil
}

func (l *fakeLease) roundTrip() {
	if wasBusy := l.busy.Swap(true); wasBusy {
		l.overlap.Store(true)
	}
	time.Sleep(l.latency)
	l.busy.Store(false)
}

// begin holds a lease with a TTL of one minute, so it is renewed every 20 s.
func begin(lease *fakeLease) *Hold {
	opts := DefaultOptions()
	h := &Hold{}
	h.Begin(context.Background(), opts.NewTryLockCall("order:1", time.Minute), &opts, lease)
	return h
}

// synctest fails a test that leaves a goroutine blocked, and this one never unlocks.
func TestNoGoroutineWaitsBetweenRenewals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lease := &fakeLease{}
		h := begin(lease)
		time.Sleep(70 * time.Second)
		assert.EqualValues(t, 3, lease.renewals.Load())
		assert.NoError(t, h.Extend(t.Context(), time.Minute))
	})
}

// A leak check sees goroutines but not timers, which would keep the lock in memory.
func TestUnlockStopsTheTimers(t *testing.T) {
	for _, after := range []time.Duration{time.Second, 21 * time.Second} { // or during a renewal
		synctest.Test(t, func(t *testing.T) {
			lease := &fakeLease{latency: 2 * time.Second}
			h := begin(lease)
			time.Sleep(after)
			require.NoError(t, h.Unlock(t.Context()))
			assert.False(t, lease.overlap.Load(), "the release did not wait for the renewal")
			assert.False(t, h.timer.Stop(), "a renewal is still scheduled")
			assert.False(t, h.ctx.timer.Stop(), "the deadline is still scheduled")
		})
	}
}

func TestRenewalThatFallsDueDuringExtendIsSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lease := &fakeLease{latency: 2 * time.Second}
		h := begin(lease)
		time.Sleep(19 * time.Second)
		require.NoError(t, h.Extend(t.Context(), time.Minute))
		time.Sleep(10 * time.Second)
		assert.EqualValues(t, 1, lease.renewals.Load())
		require.NoError(t, h.Unlock(t.Context()))
	})
}

func TestAbandonedExtendKeepsItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lease := &fakeLease{latency: 2 * time.Second}
		h := begin(lease)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorIs(t, h.Extend(ctx, time.Hour), context.DeadlineExceeded)
		require.NoError(t, h.Extend(t.Context(), time.Minute))
		assert.False(t, lease.overlap.Load())
		assert.Less(t, time.Until(h.Until()), time.Minute)
		require.NoError(t, h.Unlock(t.Context()))
	})
}

func TestNothingIsSentAfterALossOrACancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lease := &fakeLease{}
		h := begin(lease)
		cancelled, cancel := context.WithCancel(t.Context())
		cancel()
		for range 20 { // select chooses at random
			assert.ErrorIs(t, h.Extend(cancelled, time.Minute), context.Canceled)
		}
		simulatePause(h.ctx)
		time.Sleep(time.Minute)
		assert.Zero(t, lease.renewals.Load())
	})
}

func TestLossNamesAFailedExtend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := begin(&fakeLease{fault: func() error { return io.EOF }})
		require.ErrorIs(t, h.Extend(t.Context(), time.Minute), io.EOF)
		simulatePause(h.ctx)
		assert.ErrorIs(t, h.ctx.cause(), io.EOF)
	})
}

func TestExtendResumesAHooksPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := begin(&fakeLease{fault: func() (err error) {
			defer lockcore.CapturePanic(&err)
			panic("bug")
		}})
		assert.PanicsWithValue(t, "bug", func() { _ = h.Extend(t.Context(), time.Minute) })
	})
}
