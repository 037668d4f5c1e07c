package reentrant_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// An inner lock with a shorter TTL changes neither the key's expiry nor the outer lock's deadline.
func TestShorterInnerTTLKeepsOuterLease(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		until := f.outer.Until()
		f.AdvanceTo(time.Second)
		inner := f.mustAcquire(5 * time.Second)
		require.Equal(f, 29*time.Second, f.node.TTL(redisKey))
		require.Equal(f, until, f.outer.Until())
		require.LessOrEqual(f, time.Until(inner.Until()), 5*time.Second)
		require.NoError(f, inner.Extend(ctx, 2*time.Second))
		require.GreaterOrEqual(f, f.node.TTL(redisKey), 29*time.Second)
		f.AdvanceTo(time.Minute)
		require.NoError(f, f.outer.Context().Err())
		require.NoError(f, inner.Unlock(ctx))
	})
}

// An inner lock with a longer TTL extends the key, and the outer lock's renewals do not shorten it
// while the inner lock is held.
func TestLongerInnerTTLExtendsTheKey(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		f.AdvanceTo(time.Second)
		inner := f.mustAcquire(10 * time.Minute)
		require.Equal(f, 10*time.Minute, f.node.TTL(redisKey))
		require.Greater(f, time.Until(inner.Until()), 9*time.Minute)
		f.AdvanceTo(11 * time.Second)
		require.Greater(f, f.node.TTL(redisKey), 9*time.Minute, "after the renewal at 10s")
		require.NoError(f, inner.Unlock(ctx))
		require.Greater(f, f.node.TTL(redisKey), 9*time.Minute, "Unlock keeps the TTL")
		f.AdvanceTo(15 * time.Minute)
		require.NoError(f, f.outer.Context().Err())
		require.LessOrEqual(f, f.node.TTL(redisKey), ttl, "the outer TTL applies again")
	})
}

// After a long inner lock is released, the next renewal finds its TTL, and the one after it restores
// the outer TTL. A crash then blocks others only for that TTL, and a loss is detected at the outer
// lock's interval.
func TestOuterTTLReturnsAfterInnerUnlock(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(time.Hour)
		f.AdvanceTo(12 * time.Second)
		require.NoError(f, inner.Unlock(ctx))
		f.AdvanceTo(31 * time.Second)
		require.LessOrEqual(f, f.node.TTL(redisKey), ttl)
		f.node.Delete(redisKey)
		f.AdvanceTo(41 * time.Second)
		requireLost(f, f.outer, reentrant.ErrExpired)
	})
}

// Releasing a long inner lock just before the WithMaxHold limit does not cut the outer lease short.
func TestInnerUnlockNearMaxHoldKeepsOuterLease(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(time.Hour)
		f.AdvanceTo(3580 * time.Second)
		require.NoError(f, inner.Unlock(ctx))
		f.AdvanceTo(3595 * time.Second)
		require.NoError(f, context.Cause(f.outer.Context()))
		f.AdvanceTo(3601 * time.Second)
		require.ErrorContains(f, context.Cause(f.outer.Context()), "longest time allowed")
	}, reentrant.WithMaxHold(time.Hour))
}

// A short outer lease survives although the inner lock's Extend is never answered.
func TestShortOuterSurvivesUnansweredInnerExtend(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		outer, err := f.locker.TryLock(f.ownerCtx, "order:2", 900*time.Millisecond)
		require.NoError(f, err)
		inner, err := f.locker.TryLock(f.ownerCtx, "order:2", time.Hour)
		require.NoError(f, err)
		require.NoError(f, outer.Extend(ctx, 900*time.Millisecond))
		f.client.DeliverLate(resp.Extends) // never delivered
		f.client.Do(func() { _ = inner.Extend(ctx, time.Hour) })
		f.AdvanceTo(100 * time.Millisecond)
		require.NoError(f, inner.Unlock(ctx))
		f.AdvanceTo(5 * time.Second)
		require.NoError(f, outer.Context().Err())
		require.NoError(f, outer.Unlock(ctx))
	})
}

// Extend can shorten the key's TTL only when no other handle relies on it.
func TestExtendShortensOnlyTheLastHandle(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(ttl)
		require.NoError(f, inner.Extend(ctx, time.Hour))
		require.Equal(f, time.Hour, f.node.TTL(redisKey))
		require.NoError(f, f.outer.Extend(ctx, 10*time.Second))
		require.Equal(f, time.Hour, f.node.TTL(redisKey), "the inner lock relies on an hour")
		require.LessOrEqual(f, time.Until(f.outer.Until()), 10*time.Second)
		require.NoError(f, inner.Unlock(ctx))
		require.ErrorIs(f, inner.Extend(ctx, time.Hour), reentrant.ErrNotHeld)
		require.NoError(f, f.outer.Extend(ctx, 5*time.Second))
		require.Equal(f, 5*time.Second, f.node.TTL(redisKey), "no other handle is left")
	})
}

// An inner Unlock does not renew the key, so it must not move the outer deadline.
func TestInnerUnlockKeepsOuterDeadline(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(ttl)
		f.AdvanceTo(9 * time.Second)
		until := f.outer.Until()
		require.NoError(f, inner.Unlock(ctx))
		require.Equal(f, until, f.outer.Until())
	})
}

// The outer deadline follows the outer TTL, even after the inner lock has renewed the key for
// longer.
func TestInnerRenewalKeepsOuterDeadline(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(time.Hour)
		f.AdvanceTo(21 * time.Minute) // the renewal was a minute ago
		require.NoError(f, inner.Unlock(ctx))
		require.LessOrEqual(f, time.Until(f.outer.Until()), ttl)
	})
}

// If an operator removes the key's TTL, an inner acquire and release leave it that way, because any
// TTL would shorten it. The last handle's renewal sets one again.
func TestPersistentKeyGetsATTLOnlyFromTheLastHandle(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		value := f.node.Value(redisKey)
		f.removeTTL()
		inner := f.mustAcquire(5 * time.Second)
		require.Equal(f, sim.Forever, f.node.TTL(redisKey))
		require.NoError(f, inner.Unlock(ctx))
		require.Equal(f, value, f.node.Value(redisKey))
		require.Equal(f, sim.Forever, f.node.TTL(redisKey))
		f.AdvanceTo(11 * time.Second)
		require.LessOrEqual(f, f.node.TTL(redisKey), ttl)
		require.Positive(f, f.node.TTL(redisKey))
	})
}

// WithMaxHold applies to each acquisition separately.
// Covers W7 in docs/faults.md.
func TestMaxHoldIsPerHandle(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		f.AdvanceTo(60 * time.Second)
		inner := f.mustAcquire(ttl)
		f.AdvanceTo(70*time.Second + time.Millisecond)
		requireLost(f, f.outer)
		require.ErrorContains(f, context.Cause(f.outer.Context()), "longest time allowed")
		require.NoError(f, inner.Context().Err())
		f.AdvanceTo(130*time.Second + time.Millisecond)
		requireLost(f, inner)
		require.Empty(f, f.node.Value(redisKey), "the key is no longer renewed")
	}, reentrant.WithMaxHold(70*time.Second))
}
