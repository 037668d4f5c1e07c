package lockmatrix

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/bsm/redislock"
	"github.com/go-redsync/redsync/v4"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"

	"example.com/redislock/docs/locktest"
	"example.com/redislock/internal/harness/locks"
)

func chapterAdapter(chapter locks.Chapter) locktest.Adapter {
	hasWatchdog := chapter.Number() >= "04"
	return locktest.Adapter{
		Renews:      hasWatchdog,
		ReportsLoss: hasWatchdog,
		Extends:     hasWatchdog && !chapter.IsSmall,
		Reentrant:   chapter.IsReentrant,
		New: func(env locktest.Env) locktest.TryLock {
			locker := chapter.New(locks.Options{}, env.Redis)
			return func(ctx context.Context) (locktest.Lock, error) {
				if chapter.WithOwner != nil {
					ctx = chapter.WithOwner(ctx)
				}
				return tryChapterLock(ctx, locker, env)
			}
		},
	}
}

func tryChapterLock(
	ctx context.Context, locker locks.Locker, env locktest.Env,
) (locktest.Lock, error) {
	lock, err := locker.TryLock(ctx, env.Name, env.TTL)
	if err != nil {
		return locktest.Lock{}, err
	}
	adapted := locktest.Lock{
		Unlock: lock.Unlock,
		Reenter: func(context.Context) (locktest.Lock, error) {
			return tryChapterLock(locks.Nested(ctx, lock), locker, env)
		},
	}
	if watched, ok := lock.(interface{ Context() context.Context }); ok {
		adapted.Lost = watched.Context().Done()
	}
	if lease, ok := lock.(locks.Lease); ok {
		adapted.Extend = lease.Extend
	}
	return adapted, nil
}

var redsyncAdapter = locktest.Adapter{
	Extends: true,
	Skip:    []string{"ExtendWithNegativeTTL"}, // Its Extend has no TTL parameter.
	New: func(env locktest.Env) locktest.TryLock {
		locker := redsync.New(goredis.NewPool(env.Redis))
		return func(ctx context.Context) (locktest.Lock, error) {
			mutex := locker.NewMutex(env.Name, redsync.WithExpiry(env.TTL))
			lock := locktest.Lock{
				Unlock: func(ctx context.Context) error {
					return asError(mutex.UnlockContext(ctx))
				},
				Extend: func(ctx context.Context, _ time.Duration) error {
					return asError(mutex.ExtendContext(ctx))
				},
			}
			return lock, mutex.TryLockContext(ctx)
		}
	},
}

// asError converts the result of a redsync call to a single error.
func asError(ok bool, err error) error {
	if ok {
		return nil
	}
	return cmp.Or(err, errors.New("not held"))
}

var bsmAdapter = locktest.Adapter{
	Extends: true,
	New: func(env locktest.Env) locktest.TryLock {
		locker := redislock.New(env.Redis)
		return func(ctx context.Context) (locktest.Lock, error) {
			lock, err := locker.Obtain(ctx, env.Name, env.TTL, nil)
			if err != nil {
				return locktest.Lock{}, err
			}
			extend := func(ctx context.Context, ttl time.Duration) error {
				return lock.Refresh(ctx, ttl, nil)
			}
			return locktest.Lock{Unlock: lock.Release, Extend: extend}, nil
		}
	},
}
