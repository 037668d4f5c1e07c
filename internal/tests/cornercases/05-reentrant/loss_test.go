package reentrant_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/sim"
)

// When the key is lost, every handle's context is cancelled and no Unlock reports success.
func TestLossCancelsAllHandles(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		handles := []*reentrant.Lock{f.outer, f.mustAcquire(ttl), f.mustAcquire(ttl)}
		f.AdvanceTo(time.Second)
		f.node.Delete(redisKey)
		f.AdvanceTo(11 * time.Second)
		for _, lock := range handles {
			requireLost(f, lock, reentrant.ErrExpired)
			require.ErrorIs(f, lock.Extend(ctx, ttl), reentrant.ErrNotHeld)
			require.ErrorIs(f, lock.Unlock(ctx), reentrant.ErrExpired)
		}
	})
}

// The key is lost and the same owner acquires it again. The stale handles can neither release nor
// extend the new acquisition, and their next renewal detects the loss.
// Covers R5, F4 in docs/faults.md.
func TestStaleHandleSparesTheOwnersNewLock(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		old := f.mustAcquire(time.Hour)
		f.AdvanceTo(9 * time.Second)
		f.node.Delete(redisKey)
		lock := f.mustAcquire(ttl)
		f.AdvanceTo(11 * time.Second)
		requireLost(f, f.outer, reentrant.ErrStolen)
		for _, stale := range []*reentrant.Lock{f.outer, old} {
			require.ErrorIs(f, stale.Extend(ctx, ttl), reentrant.ErrNotHeld)
			require.ErrorIs(f, stale.Unlock(ctx), reentrant.ErrStolen)
		}
		require.Equal(f, f.valueFor(lock), f.node.Value(redisKey))
		require.Equal(f, ttl-2*time.Second, f.node.TTL(redisKey))
		f.AdvanceTo(time.Minute)
		require.NoError(f, lock.Context().Err())
		require.LessOrEqual(f, f.node.TTL(redisKey), ttl, "the stale handle's TTL has no effect")
		require.NoError(f, lock.Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey))
	})
}

// The owner reenters after its deadline but before the key expires. That does not revive the old
// handle.
func TestReentryDoesNotReviveALostHandle(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		f.AdvanceTo(9 * time.Second)
		f.node.FailCommands(loadingError)
		f.AdvanceTo(29800 * time.Millisecond) // the deadline was 29.698s, the key expires at 30s
		requireLost(f, f.outer)
		f.node.Recover()
		lock := f.mustAcquire(ttl)
		require.Equal(f, f.valueFor(f.outer, lock), f.node.Value(redisKey))
		requireLost(f, f.outer)
		require.NoError(f, lock.Context().Err())
		f.AdvanceTo(time.Minute)
		require.NoError(f, lock.Context().Err(), "it is renewed")
		require.NoError(f, lock.Unlock(ctx))
		require.Equal(f, 1, f.depth())
		require.NoError(f, f.outer.Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey))
	})
}

// When Extend reports a loss, the handle's context and those derived from it are already cancelled.
func TestExtendCancelsDerivedContexts(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		type id struct{}
		traced := context.WithValue(f.ownerCtx, id{}, "trace 7")
		inner, err := f.locker.TryLock(traced, "order:1", ttl)
		require.NoError(f, err)
		require.Equal(f, "trace 7", inner.Context().Value(id{}))
		work, cancel := context.WithCancel(inner.Context())
		defer cancel()
		f.node.Delete(redisKey)
		require.ErrorIs(f, inner.Extend(ctx, ttl), reentrant.ErrExpired)
		for _, cancelled := range []context.Context{inner.Context(), work} {
			require.ErrorIs(f, context.Cause(cancelled), reentrant.ErrLockLost)
		}
	})
}

// The reply to a short acquisition arrives after its key has expired. It does not affect the lease
// that the same owner has acquired since.
func TestLateGrantSparesANewerLease(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		var sent atomic.Int32
		isFirst := func([]string) bool { return sent.Add(1) == 1 }
		f.client.Redis().AddHook(sim.DelayReplies(isFirst, 600*time.Millisecond))
		var lateErr error
		f.client.Do(func() {
			_, lateErr = f.locker.TryLock(f.ownerCtx, "order:2", 200*time.Millisecond)
		})
		f.AdvanceTo(250 * time.Millisecond)
		lock, err := f.locker.TryLock(f.ownerCtx, "order:2", ttl)
		require.NoError(f, err)
		f.AdvanceTo(time.Minute)
		require.ErrorContains(f, lateErr, "after the lease")
		require.NoError(f, lock.Context().Err())
		require.NoError(f, lock.Unlock(ctx))
	})
}
