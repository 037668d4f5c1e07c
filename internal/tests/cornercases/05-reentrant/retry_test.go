package reentrant_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/resp"
)

// An outer or inner acquire that is retried after lost replies adds its token only once.
// Covers A1 in docs/faults.md.
func TestAcquireIsIdempotent(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		require.NoError(f, f.outer.Unlock(ctx))
		f.client.LoseReply(resp.Acquires, 3)
		outer := f.mustAcquire(ttl)
		require.Equal(f, f.valueFor(outer), f.node.Value(redisKey))
		f.client.LoseReply(resp.Acquires, 3)
		inner := f.mustAcquire(ttl)
		require.Equal(f, f.valueFor(outer, inner), f.node.Value(redisKey))
		require.NoError(f, inner.Unlock(ctx))
		require.NoError(f, outer.Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey), "two Unlock calls release two acquisitions")
	})
}

// An inner or outer release that is retried after lost replies removes only its own token.
// Covers R4 in docs/faults.md.
func TestReleaseIsIdempotent(t *testing.T) {
	history := withOuterLock(t, func(f *fixture) {
		second := f.mustAcquire(ttl)
		third := f.mustAcquire(ttl)
		f.client.LoseReply(resp.Releases, 3)
		require.ErrorIs(f, third.Unlock(ctx), reentrant.ErrReleaseUnconfirmed)
		require.Equal(f, f.valueFor(f.outer, second), f.node.Value(redisKey))
		require.NoError(f, second.Unlock(ctx))
		require.NoError(f, f.outer.Context().Err())
		f.client.LoseReply(resp.Releases, 3)
		require.ErrorIs(f, f.outer.Unlock(ctx), reentrant.ErrReleaseUnconfirmed)
		require.Empty(f, f.node.Value(redisKey))
	})
	require.Len(t, history.Times("release", "-1"), 1, "the inner retry finds its token gone")
	require.Len(t, history.Times("release", "0"), 1, "the outer retry finds the key gone")
}

// A retried inner Unlock reports no loss within its own TTL, even if the shorter outer lease has
// run out in the meantime.
// Covers R4 in docs/faults.md.
func TestRetriedInnerUnlockOutlastsTheOuterLease(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(time.Hour)
		f.AdvanceTo(time.Second)
		heal := failReleases(f.client.LoseReply)
		require.Error(f, inner.Unlock(ctx))
		heal()
		f.client.Partition()
		f.AdvanceTo(40 * time.Second)
		f.client.Heal()
		require.ErrorIs(f, inner.Unlock(ctx), reentrant.ErrReleaseUnconfirmed)
	})
}

// A limit of idempotence: a duplicate acquire that arrives after its release adds the token again.
// No handle releases it, so the key remains until it expires.
func TestDuplicateAcquireAfterReleaseBlocksForOneTTL(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		f.AdvanceTo(time.Second)
		late := f.client.DeliverLate(resp.Acquires)
		var unlockErr error
		f.client.Do(func() {
			inner, err := f.locker.TryLock(f.ownerCtx, "order:1", ttl)
			require.NoError(f, err)
			unlockErr = inner.Unlock(ctx)
		})
		f.AdvanceTo(1200 * time.Millisecond)
		f.client.Partition() // breaks the connection, which causes a retry
		f.client.Heal()
		f.AdvanceTo(2 * time.Second)
		require.NoError(f, unlockErr)
		require.Equal(f, f.valueFor(f.outer), f.node.Value(redisKey))
		late.Deliver()
		f.AdvanceTo(3 * time.Second)
		require.NoError(f, f.outer.Unlock(ctx))
		require.NotEmpty(f, f.node.Value(redisKey))
		f.AdvanceTo(3*time.Second + ttl)
		require.Empty(f, f.node.Value(redisKey))
	})
}
