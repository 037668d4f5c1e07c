package reentrant_test

import (
	"context"
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/resp"
)

// Handles can be released in any order. Each Unlock removes only its own token and keeps the TTL.
func TestUnlockInAnyOrder(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		second := f.mustAcquire(ttl)
		third := f.mustAcquire(ttl)
		f.AdvanceTo(time.Second)
		require.NoError(f, second.Unlock(ctx))
		require.Equal(f, f.valueFor(f.outer, third), f.node.Value(redisKey))
		require.Equal(f, 29*time.Second, f.node.TTL(redisKey))
		require.Equal(f, context.Canceled, context.Cause(second.Context()))
		require.NoError(f, f.outer.Context().Err())

		require.NoError(f, f.outer.Unlock(ctx), "the outermost before the innermost")
		require.Equal(f, 1, f.depth())
		require.Equal(f, 29*time.Second, f.node.TTL(redisKey))
		f.AdvanceTo(time.Minute)
		require.NoError(f, third.Context().Err(), "the last handle is still renewed")
		require.NoError(f, third.Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey))
	})
}

// An extra Unlock returns ErrNotHeld and changes nothing in Redis.
// Covers N3 in docs/faults.md.
func TestExtraUnlockWritesNothing(t *testing.T) {
	history := withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(ttl)
		f.AdvanceTo(time.Second)
		require.NoError(f, inner.Unlock(ctx))
		value := f.node.Value(redisKey)
		for range 3 {
			require.ErrorIs(f, inner.Unlock(ctx), reentrant.ErrNotHeld)
		}
		require.Equal(f, value, f.node.Value(redisKey))
		require.Equal(f, 29*time.Second, f.node.TTL(redisKey))
		require.NoError(f, f.outer.Unlock(ctx))
		for range 3 {
			require.ErrorIs(f, f.outer.Unlock(ctx), reentrant.ErrNotHeld)
		}
		require.Empty(f, f.node.Value(redisKey))
		require.Zero(f, f.node.TTL(redisKey))
	})
	require.Len(t, history.Times("release", "1"), 2)
}

// The release script changes nothing if the key does not list the token.
func TestReleaseOfAnUnlistedTokenChangesNothing(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		second := f.mustAcquire(ttl)
		late := f.client.DeliverLate(resp.Releases)
		var err error
		f.client.Do(func() { err = second.Unlock(ctx) })
		f.AdvanceTo(500 * time.Millisecond)
		f.node.Delete(redisKey)
		lock := f.mustAcquire(ttl)
		late.Deliver()
		f.AdvanceTo(time.Second)
		require.ErrorIs(f, err, reentrant.ErrStolen)
		require.Equal(f, f.valueFor(lock), f.node.Value(redisKey))
		require.Equal(f, ttl-500*time.Millisecond, f.node.TTL(redisKey))
	})
}

// A long-lived outer lock does not keep a released inner handle, or its context values, in memory.
func TestReleasedHandleIsGarbageCollected(t *testing.T) {
	type request struct{ body []byte }
	type requestKey struct{}
	withOuterLock(t, func(f *fixture) {
		var requestRef weak.Pointer[request]
		func() {
			r := &request{body: make([]byte, 1<<10)}
			requestRef = weak.Make(r)
			requestCtx := context.WithValue(f.ownerCtx, requestKey{}, r)
			lock, err := f.locker.TryLock(requestCtx, "order:1", ttl)
			require.NoError(f, err)
			require.NoError(f, lock.Unlock(ctx))
		}()
		for range 100 {
			runtime.GC()
			if requestRef.Value() == nil {
				return
			}
			f.AdvanceTo(f.Now() + time.Second)
		}
		f.Errorf("the released inner handle is still reachable")
	})
}
