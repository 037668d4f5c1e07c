package reentrant_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/locks"
)

// This lock and those of chapters 02 to 04 exclude each other on the same key. Each reports the
// other as a holder and leaves its value alone.
func TestReentrantAndEarlierLocksExcludeEachOther(t *testing.T) {
	for _, number := range []string{"02", "03", "04"} {
		ch, ok := locks.ByNumber(number)
		require.True(t, ok)
		t.Run(ch.Dir, func(t *testing.T) {
			withOuterLock(t, func(f *fixture) {
				earlier := ch.New(locks.Options{}, f.AddClient("B", f.node).Redis())
				inner := f.mustAcquire(ttl)
				ours := f.node.Value(redisKey)
				_, err := earlier.TryLock(ctx, "order:1", ttl)
				require.ErrorIs(f, err, ch.ErrNotAcquired)
				require.Equal(f, ours, f.node.Value(redisKey))
				require.NoError(f, inner.Unlock(ctx))
				require.NoError(f, f.outer.Unlock(ctx))

				theirs, err := earlier.TryLock(ctx, "order:1", ttl)
				require.NoError(f, err)
				value := f.node.Value(redisKey)
				_, err = f.locker.TryLock(f.ownerCtx, "order:1", ttl)
				require.ErrorIs(f, err, reentrant.ErrNotAcquired)
				require.NotContains(f, err.Error(), "WRONGTYPE")
				short, cancel := context.WithTimeout(f.ownerCtx, time.Second)
				defer cancel()
				_, err = f.locker.Lock(short, "order:1", ttl)
				require.ErrorIs(f, err, reentrant.ErrNotAcquired)
				require.ErrorIs(f, err, context.DeadlineExceeded)
				require.Equal(f, value, f.node.Value(redisKey))

				f.node.Delete(redisKey) // their key expires unnoticed
				lock := f.mustAcquire(ttl)
				require.ErrorIs(f, theirs.Unlock(ctx), ch.ErrStolen)
				require.Equal(f, f.valueFor(lock), f.node.Value(redisKey))

				f.node.Delete(redisKey) // now ours expires
				theirs, err = earlier.TryLock(ctx, "order:1", ttl)
				require.NoError(f, err)
				value = f.node.Value(redisKey)
				require.ErrorIs(f, lock.Extend(ctx, ttl), reentrant.ErrStolen)
				require.ErrorIs(f, lock.Unlock(ctx), reentrant.ErrStolen)
				require.Equal(f, value, f.node.Value(redisKey))
				require.NoError(f, theirs.Unlock(ctx))
			})
		})
	}
}
