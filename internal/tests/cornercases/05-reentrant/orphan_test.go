package reentrant_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// An inner acquire with an unknown outcome is rolled back without affecting the outer lock.
// Covers A2 in docs/faults.md.
func TestInnerAcquireIsRolledBack(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		late := f.client.DeliverLate(resp.Acquires)
		var err error
		f.client.Do(func() { _, err = f.locker.TryLock(f.ownerCtx, "order:1", ttl) })
		f.AdvanceTo(2 * time.Second)
		require.ErrorContains(f, err, "may stay locked")
		late.Deliver()
		f.AdvanceTo(3 * time.Second)
		require.Equal(f, f.valueFor(f.outer), f.node.Value(redisKey))
		inner := f.mustAcquire(ttl)
		require.Equal(f, f.valueFor(f.outer, inner), f.node.Value(redisKey))
		require.NoError(f, inner.Unlock(ctx))
	})
}

// An inner acquire that arrives after its rollback leaves an orphaned token, which the outer Unlock
// removes.
// Covers A2 in docs/faults.md.
func TestOuterUnlockRemovesDelayedAcquire(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		late := f.client.DeliverLate(resp.Acquires)
		f.client.Do(func() { _, _ = f.locker.TryLock(f.ownerCtx, "order:1", ttl) })
		f.AdvanceTo(5 * time.Second) // the acquire has timed out, and the rollback found nothing
		require.Equal(f, f.valueFor(f.outer), f.node.Value(redisKey))
		late.Deliver()
		require.Equal(f, 2, f.depth())
		f.AdvanceTo(time.Minute)
		require.NoError(f, f.outer.Context().Err())
		require.NoError(f, f.outer.Unlock(ctx))
		f.AdvanceTo(61 * time.Second)
		require.Empty(f, f.node.Value(redisKey))
	})
}

// The outer Unlock removes the token of a failed inner acquire, even before its rollback is sent.
func TestOuterUnlockDoesNotWaitForARollback(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		slowReply := sim.DelayReplies(resp.Acquires, 3*time.Second) // the rollback waits for it
		f.client.Redis().AddHook(slowReply)
		_, err := f.locker.TryLock(f.ownerCtx, "order:1", ttl)
		require.Error(f, err)
		require.Equal(f, 2, f.depth())
		require.NoError(f, f.outer.Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey))
	})
}

// The owner remembers only 100 orphans. One whose rollback keeps failing outlasts those that came
// and went meanwhile.
func TestOrphanIsRememberedWhenItsRollbackEnds(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		failToAcquire := func(name string) {
			cancelled, cancel := context.WithCancel(f.ownerCtx)
			late := f.client.DeliverLate(resp.Acquires)
			f.client.Do(func() { _, _ = f.locker.TryLock(cancelled, name, ttl) })
			cancel()
			f.AdvanceTo(f.Now() + 10*time.Millisecond)
			late.Deliver()
			f.AdvanceTo(f.Now() + 50*time.Millisecond)
		}
		f.client.LoseRequest(func(args []string) bool {
			return resp.Releases(args) && slices.Contains(args, redisKey) && f.Now() < 25*time.Second
		}, always)
		failToAcquire("order:1")
		for range 100 {
			failToAcquire("order:2")
		}
		f.AdvanceTo(25 * time.Second)
		require.Equal(f, 2, f.depth())
		require.NoError(f, f.outer.Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey))
	})
}

// The owner remembers a failed acquire beyond its next Unlock, because the command may arrive later
// still.
func TestFailedAcquireIsRememberedAcrossUnlocks(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		late := f.client.DeliverLate(resp.Acquires)
		f.client.Do(func() { _, _ = f.locker.TryLock(f.ownerCtx, "order:1", 5*time.Second) })
		f.AdvanceTo(6 * time.Second)
		require.NoError(f, f.mustAcquire(ttl).Unlock(ctx))
		f.AdvanceTo(7 * time.Second)
		late.Deliver()
		require.Equal(f, 2, f.depth())
		f.AdvanceTo(20*time.Second + 100*time.Millisecond)
		require.NoError(f, f.outer.Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey))
	})
}

// A retry finds the lock busy, but the delayed first copy later finds it free and creates the key.
// The owner's next Unlock removes that token.
func TestNextUnlockRemovesDuplicateOfBusyAttempt(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		otherOwner := reentrant.WithOwner(ctx)
		first := f.client.DeliverLate(resp.Acquires)
		err := errors.New("TryLock has not returned")
		f.client.Do(func() { _, err = f.locker.TryLock(otherOwner, "order:1", ttl) })
		f.AdvanceTo(200 * time.Millisecond)
		f.client.Partition()
		f.client.Heal()
		f.AdvanceTo(time.Second)
		require.ErrorIs(f, err, reentrant.ErrNotAcquired)
		require.NoError(f, f.outer.Unlock(ctx))
		first.Deliver()
		lock, err := f.locker.TryLock(otherOwner, "order:1", ttl)
		require.NoError(f, err)
		require.Equal(f, 2, f.depth())
		require.NoError(f, lock.Unlock(ctx))
		f.AdvanceTo(2 * time.Second)
		require.Empty(f, f.node.Value(redisKey))
	})
}

// A failed Unlock leaves an orphaned token. The owner's next Unlock removes it; otherwise an owner
// that keeps reentering would never release the key.
func TestNextUnlockRemovesOrphan(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		heal := failReleases(f.client.LoseRequest)
		require.Error(f, f.outer.Unlock(ctx))
		heal()
		require.NotEmpty(f, f.node.Value(redisKey))
		for range 3 {
			lock := f.mustAcquire(ttl)
			f.AdvanceTo(f.Now() + 10*time.Second)
			require.NoError(f, lock.Unlock(ctx))
			require.Empty(f, f.node.Value(redisKey))
		}
	})
}

// Orphaned tokens are tracked by the owner, not by the Locker.
func TestOrphanIsRemovedThroughAnotherLocker(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		heal := failReleases(f.client.LoseRequest)
		require.Error(f, f.outer.Unlock(ctx))
		heal()
		lock, err := reentrant.New(f.client.Redis()).TryLock(f.ownerCtx, "order:1", ttl)
		require.NoError(f, err)
		require.NoError(f, lock.Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey))
	})
}

// An Unlock of the same name on another Redis does not make the owner forget an orphaned token.
func TestOrphanOutlivesUnlockOnAnotherServer(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		elsewhere := reentrant.New(f.client.Connect(f.AddNode("another Redis")))
		late := f.client.DeliverLate(resp.Acquires)
		_, err := f.locker.TryLock(f.ownerCtx, "order:2", ttl)
		require.Error(f, err)
		f.AdvanceTo(5 * time.Second)
		lock, err := elsewhere.TryLock(f.ownerCtx, "order:2", ttl)
		require.NoError(f, err)
		require.NoError(f, lock.Unlock(ctx))
		late.Deliver()
		require.NotEmpty(f, f.node.Value("lock:order:2"))
		lock, err = f.locker.TryLock(f.ownerCtx, "order:2", ttl)
		require.NoError(f, err)
		require.NoError(f, lock.Unlock(ctx))
		require.Empty(f, f.node.Value("lock:order:2"))
	})
}

// The orphaned token is also removed if the owner reenters while the failing release is still in
// flight.
func TestOrphanOfPendingReleaseIsRemoved(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		f.AdvanceTo(time.Second)
		f.client.DeliverLate(resp.Releases) // never delivered
		short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		defer cancel()
		require.Error(f, f.outer.Unlock(short))
		lock := f.mustAcquire(ttl)
		f.AdvanceTo(10 * time.Second)
		require.NoError(f, lock.Unlock(ctx))
		f.AdvanceTo(11 * time.Second)
		require.Empty(f, f.node.Value(redisKey))
	})
}

// Attempts that Redis rejects leave no orphans, so hundreds of them do not make the owner forget
// an orphaned token.
func TestOrphanIsRememberedAcrossAnOutage(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		heal := failReleases(f.client.LoseRequest)
		require.Error(f, f.outer.Unlock(ctx))
		heal()
		f.node.FailCommands(loadingError)
		var wg sync.WaitGroup
		for i := range 500 {
			wg.Go(func() {
				_, err := f.locker.TryLock(f.ownerCtx, fmt.Sprint("other:", i), ttl)
				require.Error(f, err)
			})
		}
		wg.Wait()
		f.node.Recover()
		require.NoError(f, f.mustAcquire(ttl).Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey))
	})
}

// An owner remembers only its newest orphans, so a long outage cannot make its memory or its
// releases grow without bound. The tokens that it forgets stay listed until the key expires.
func TestOwnerRemembersOnlyTheNewestOrphans(t *testing.T) {
	const (
		maxOrphans = 100 // as in 05-reentrant/production/owner.go
		forgotten  = 3
	)
	withOuterLock(t, func(f *fixture) {
		var inner []*reentrant.Lock
		for range forgotten + maxOrphans {
			inner = append(inner, f.mustAcquire(ttl))
		}
		f.node.FailCommands("NOPERM rejected")
		for _, lock := range inner {
			require.Error(f, lock.Unlock(ctx))
		}
		newest := inner[len(inner)-1]
		require.Error(f, newest.Unlock(ctx), "a second failure must not evict another orphan")
		f.node.Recover()

		require.NoError(f, f.outer.Unlock(ctx))
		require.Equal(f, forgotten, f.depth())
		for _, oldest := range inner[:forgotten] {
			require.Contains(f, f.node.Value(redisKey), oldest.Token())
		}
		f.AdvanceTo(ttl + time.Second)
		require.Empty(f, f.node.Value(redisKey))
	})
}

// A sibling's release removes the token of a failed Unlock. Retrying that Unlock reports no loss.
func TestUnlockRetriedAfterSiblingRelease(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(ttl)
		f.node.FailCommands("NOPERM rejected")
		require.Error(f, inner.Unlock(ctx))
		f.node.Recover()

		require.NoError(f, f.mustAcquire(ttl).Unlock(ctx))
		require.Equal(f, 1, f.depth())
		require.NoError(f, inner.Unlock(ctx))
	})
}

// A sibling's release succeeds on a new key, which never listed the lost acquisition's token.
func TestSiblingReleaseOfANewKeyDoesNotHideLoss(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		f.node.Delete(redisKey)
		f.node.FailCommands("NOPERM rejected")
		require.Error(f, f.outer.Unlock(ctx))
		f.node.Recover()

		require.NoError(f, f.mustAcquire(ttl).Unlock(ctx))
		require.ErrorIs(f, f.outer.Unlock(ctx), reentrant.ErrExpired)
	})
}

// Without the sibling's reply, nothing shows whether it found the token.
func TestUnlockRetriedAfterUnconfirmedSiblingRelease(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(ttl)
		f.node.FailCommands("NOPERM rejected")
		require.Error(f, inner.Unlock(ctx))
		f.node.Recover()

		f.client.LoseReply(resp.Releases, 1)
		require.ErrorIs(f, f.outer.Unlock(ctx), reentrant.ErrReleaseUnconfirmed)
		require.ErrorIs(f, inner.Unlock(ctx), reentrant.ErrReleaseUnconfirmed)
	})
}

// A sibling's release that Redis rejected has removed nothing, so a missing key is still a loss.
func TestRejectedSiblingReleaseDoesNotHideLoss(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner := f.mustAcquire(ttl)
		f.node.FailCommands("NOPERM rejected")
		require.Error(f, inner.Unlock(ctx))
		require.Error(f, f.outer.Unlock(ctx))
		f.node.Recover()

		f.node.Delete(redisKey)
		require.ErrorIs(f, inner.Unlock(ctx), reentrant.ErrExpired)
	})
}
