package reentrant_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/resp"
)

// Each handle has its own watchdog, which stops at that handle's Unlock.
func TestEachHandleRenewsUntilItsUnlock(t *testing.T) {
	history := withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(ttl)
		f.AdvanceTo(21 * time.Second)
		require.NoError(f, inner.Unlock(ctx))
		f.AdvanceTo(31 * time.Second)
		require.NoError(f, f.outer.Unlock(ctx))
		f.AdvanceTo(2 * time.Minute)
	})
	require.Equal(t, "[10s 10s 20s 20s 30s]", fmt.Sprint(history.Times("extend", "1")))
	require.Empty(t, history.Times("extend", "0"))
}

// An Extend that is in flight when its handle is released does not affect later renewals.
func TestDelayedExtendOfReleasedHandleIsIgnored(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(ttl)
		f.AdvanceTo(time.Second)
		late := f.client.DeliverLate(resp.Extends)
		var err error
		f.client.Do(func() { err = inner.Extend(ctx, 10*time.Minute) })
		f.AdvanceTo(1200 * time.Millisecond)
		require.NoError(f, inner.Unlock(ctx))
		f.AdvanceTo(1400 * time.Millisecond)
		late.Deliver()
		f.AdvanceTo(1600 * time.Millisecond)
		require.ErrorIs(f, err, reentrant.ErrNotHeld, "whatever the reply was")
		f.AdvanceTo(15 * time.Minute)
		require.LessOrEqual(f, f.node.TTL(redisKey), ttl)
	})
}

// A delayed renewal does not shorten the TTL of an inner lock that was acquired in the meantime.
func TestDelayedRenewalDoesNotShortenInnerTTL(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		late := f.client.DeliverLate(resp.Extends)
		f.AdvanceTo(10*time.Second + 500*time.Millisecond)
		require.True(f, late.Caught())
		inner := f.mustAcquire(time.Hour)
		late.Deliver()
		require.Equal(f, time.Hour, f.node.TTL(redisKey))
		f.AdvanceTo(11 * time.Second)
		require.Greater(f, time.Until(inner.Until()), 59*time.Minute, "the deadline stays")
		require.LessOrEqual(f, time.Until(inner.Until()), f.node.TTL(redisKey))
		require.NoError(f, inner.Unlock(ctx))
	})
}

// A renewal is delayed while a long inner lock is acquired and released. It leaves the longer TTL,
// which a later renewal shortens, so the outer deadline must not rely on it.
func TestOuterDeadlineAllowsForDelayedRenewal(t *testing.T) {
	for name, unlockAt := range map[string]time.Duration{
		"still awaited": 10*time.Second + 500*time.Millisecond,
		"timed out":     11*time.Second + 500*time.Millisecond,
	} {
		t.Run(name, func(t *testing.T) {
			withOuterLock(t, func(f *fixture) {
				late := f.client.DeliverLate(resp.Extends) // the renewal at 10s
				f.AdvanceTo(10*time.Second + 300*time.Millisecond)
				inner := f.mustAcquire(time.Hour)
				f.AdvanceTo(unlockAt)
				require.NoError(f, inner.Unlock(ctx))
				late.Deliver()
				require.Greater(f, f.node.TTL(redisKey), 59*time.Minute)
				f.AdvanceTo(unlockAt + 100*time.Millisecond)
				require.LessOrEqual(f, time.Until(f.outer.Until()), ttl)
				f.AdvanceTo(2 * time.Minute)
				require.LessOrEqual(f, f.node.TTL(redisKey), ttl)
				require.NoError(f, f.outer.Context().Err(), "the outer lock is still renewed")
			})
		})
	}
}

// A renewal times out while a long inner lock is held. The outer lock is still renewed in time
// after the inner one is released.
func TestOuterIsRenewedAfterLongInnerIsReleased(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		f.AdvanceTo(time.Second)
		inner := f.mustAcquire(time.Hour)
		late := f.client.DeliverLate(resp.Extends) // the renewal at 10s, which times out at 11s
		f.AdvanceTo(11*time.Second + 500*time.Millisecond)
		late.Deliver()
		f.AdvanceTo(12 * time.Second)
		require.NoError(f, inner.Unlock(ctx))
		f.AdvanceTo(2 * time.Minute)
		require.NoError(f, f.outer.Context().Err())
	})
}

// A delayed renewal does not give a persistent key a TTL that is shorter than the inner lock's.
func TestDelayedRenewalDoesNotShortenAPersistentKey(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		late := f.client.DeliverLate(resp.Extends) // the renewal at 10s
		f.AdvanceTo(10*time.Second + 300*time.Millisecond)
		f.removeTTL()
		inner := f.mustAcquire(time.Hour)
		late.Deliver()
		f.AdvanceTo(time.Minute)
		_, err := f.locker.TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, reentrant.ErrNotAcquired)
		require.NoError(f, inner.Context().Err())
	})
}

// The outer lock's renewal arrives after its release and fails. The inner lock is unaffected.
func TestDelayedRenewalOfOuterSparesInner(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		late := f.client.DeliverLate(resp.Extends)
		f.AdvanceTo(10*time.Second + 200*time.Millisecond)
		inner := f.mustAcquire(ttl)
		require.NoError(f, f.outer.Unlock(ctx))
		late.Deliver()
		f.AdvanceTo(time.Minute)
		require.NoError(f, inner.Context().Err())
		require.NoError(f, inner.Unlock(ctx))
	})
}
