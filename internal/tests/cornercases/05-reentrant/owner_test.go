package reentrant_test

import (
	"context"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/sim"
)

// Two owners exclude each other even if they share a Locker and a goroutine.
// Covers N1 in docs/faults.md.
func TestOwnersInOneProcessExcludeEachOther(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		others := []context.Context{ctx, reentrant.WithOwner(ctx), reentrant.WithOwner(f.ownerCtx)}
		for _, other := range others {
			_, err := f.locker.TryLock(other, "order:1", ttl)
			require.ErrorIs(f, err, reentrant.ErrNotAcquired)
		}
		require.Equal(f, f.valueFor(f.outer), f.node.Value(redisKey))
	})
}

// The owner ID does not depend on the host or the process, so identical containers are different
// owners.
// Covers N1 in docs/faults.md.
func TestOwnerIDIsRandom(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		inner, err := f.locker.TryLock(f.ownerCtx, "order:1", ttl)
		require.NoError(f, err)
		value := f.node.Value(redisKey)
		require.Regexp(f, `^[0-9a-f]{32}:[0-9a-f]{32},[0-9a-f]{32},[0-9a-f]{32}$`, value)
		require.Equal(f, f.valueFor(f.outer, inner), value)
		host, err := os.Hostname()
		require.NoError(f, err)
		require.NotContains(f, value, host)
		id := f.ownerID(redisKey)
		require.NotEqual(f, strconv.Itoa(os.Getpid()), id)
		require.NoError(f, inner.Unlock(ctx))

		_, err = f.locker.TryLock(f.ownerCtx, "order:2", ttl)
		require.NoError(f, err)
		require.Equal(f, id, f.ownerID("lock:order:2"), "same owner, same ID")
		for range 100 {
			lock, err := f.locker.TryLock(reentrant.WithOwner(ctx), "order:3", ttl)
			require.NoError(f, err)
			require.NotEqual(f, id, f.ownerID("lock:order:3"))
			require.NoError(f, lock.Unlock(ctx))
		}
	})
}

// Any goroutine with the owner's context is the owner, and enters the critical section
// concurrently.
func TestGoroutinesSharingAnOwnerAreNotExcluded(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		var err error
		done := make(chan struct{})
		go func() {
			defer close(done)
			err = f.locker.Do(f.ownerCtx, "order:1", ttl, func(context.Context) error {
				require.NoError(f, f.outer.Context().Err(), "both are in the critical section")
				return nil
			})
		}()
		<-done
		require.NoError(f, err)
		require.Equal(f, f.valueFor(f.outer), f.node.Value(redisKey))
	})
}

// Without an owner in the context, the lock is not reentrant.
func TestWithoutOwnerItIsAnOrdinaryLock(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		lock, err := f.locker.TryLock(ctx, "order:2", ttl)
		require.NoError(f, err)
		_, err = f.locker.TryLock(ctx, "order:2", ttl)
		require.ErrorIs(f, err, reentrant.ErrNotAcquired)
		_, err = f.locker.TryLock(lock.Context(), "order:2", ttl)
		require.ErrorIs(f, err, reentrant.ErrNotAcquired, "acquiring does not create an owner")
		require.NoError(f, lock.Unlock(ctx))
	})
}

// The owner is inherited by derived contexts, by Do's function, and by a handle's context.
func TestOwnerPropagatesThroughContexts(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		derived, cancel := context.WithTimeout(f.ownerCtx, time.Minute)
		defer cancel()
		err := f.locker.Do(derived, "order:1", ttl, func(work context.Context) error {
			return f.locker.Do(work, "order:1", ttl, func(work context.Context) error {
				lock, err := f.locker.TryLock(f.outer.Context(), "order:1", ttl)
				require.NoError(f, err)
				require.Equal(f, 4, f.depth())
				return lock.Unlock(work)
			})
		})
		require.NoError(f, err)
		require.Equal(f, f.valueFor(f.outer), f.node.Value(redisKey))
	})
}

// Twenty goroutines of one owner acquire and release concurrently, and leave no key behind.
func TestConcurrentReentriesLeaveNoKey(t *testing.T) {
	times := 10
	if sim.RaceDetector {
		times = 3 // the race detector is slow
	}
	withOuterLock(t, func(f *fixture) {
		var wg sync.WaitGroup
		for range 20 {
			wg.Go(func() {
				for range times {
					lock, err := f.locker.Lock(f.ownerCtx, "order:2", ttl)
					require.NoError(f, err)
					require.NoError(f, lock.Extend(ctx, ttl))
					require.NoError(f, lock.Context().Err())
					require.NoError(f, lock.Unlock(ctx))
				}
			})
		}
		wg.Wait()
		require.Empty(f, f.node.Value("lock:order:2"))
	})
}

// One owner can reenter through another Locker. Each handle is renewed separately, and neither
// shortens the other's TTL.
func TestOwnerReentersThroughAnotherLocker(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		other := reentrant.New(f.client.Redis())
		lock, err := other.TryLock(f.ownerCtx, "order:1", 10*time.Second)
		require.NoError(f, err)
		f.AdvanceTo(time.Second)
		require.NoError(f, lock.Extend(ctx, 5*time.Second))
		require.Equal(f, 29*time.Second, f.node.TTL(redisKey))
		f.AdvanceTo(time.Minute)
		require.NoError(f, f.outer.Context().Err())
		require.NoError(f, f.outer.Unlock(ctx))
		require.Equal(f, 1, f.depth())
		f.AdvanceTo(2 * time.Minute)
		require.NoError(f, lock.Context().Err())
		require.NoError(f, lock.Unlock(ctx))
		require.Empty(f, f.node.Value(redisKey))
	})
}

// Neither of two Lockers gives a persistent key a TTL while the other holds it. The last one does.
func TestTwoLockersDoNotShortenAPersistentKey(t *testing.T) {
	withOuterLock(t, func(f *fixture) {
		f.removeTTL()
		long, err := reentrant.New(f.client.Redis()).TryLock(f.ownerCtx, "order:1", time.Hour)
		require.NoError(f, err)
		f.AdvanceTo(11 * time.Second) // the first Locker has renewed
		require.NoError(f, f.outer.Unlock(ctx))
		f.AdvanceTo(time.Minute)
		_, err = f.locker.TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, reentrant.ErrNotAcquired)
		require.NoError(f, long.Context().Err())
		f.AdvanceTo(21 * time.Minute)
		require.LessOrEqual(f, f.node.TTL(redisKey), time.Hour)
		require.NoError(f, long.Unlock(ctx))
	})
}
