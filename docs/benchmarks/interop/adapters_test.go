package interop

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/bsm/redislock"
	"github.com/go-redsync/redsync/v4"
	redsyncredis "github.com/go-redsync/redsync/v4/redis"
	"github.com/go-redsync/redsync/v4/redis/goredis/v9"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/04-watchdog/fair"
	watchdog "example.com/redislock/04-watchdog/production"
	reentrant "example.com/redislock/05-reentrant/production"
	redlock "example.com/redislock/06-redlock/production"
	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/locks"
)

const (
	lockName = "order:1"
	ttl      = 5 * time.Minute // no key expires during a test
)

var errBusy = errors.New("busy")

type unlockFunc func(context.Context) error

// A tryLockFunc makes one attempt to acquire the lock, and returns errBusy if it is held.
type tryLockFunc func(context.Context) (unlockFunc, error)

func newChapterLock(
	t *testing.T, ch locks.Chapter, prefix string, nodes []redis.UniversalClient,
) tryLockFunc {
	if ch.IsSmall { // Its prefix is in its source.
		return adapt(ch.New(locks.Options{}, nodes...).TryLock, ch.ErrNotAcquired)
	}
	const timeout = 10 * time.Second // for a busy machine
	switch ch.Dir {
	case "03-safe-release":
		locker := saferelease.New(nodes[0], saferelease.WithKeyPrefix(prefix))
		return adapt(locker.TryLock, saferelease.ErrNotAcquired)
	case "04-watchdog":
		locker := watchdog.New(nodes[0],
			watchdog.WithKeyPrefix(prefix), watchdog.WithRequestTimeout(timeout))
		return adapt(locker.TryLock, watchdog.ErrNotAcquired)
	case "04-watchdog/fair":
		locker := fair.New(nodes[0],
			fair.WithKeyPrefix(prefix), fair.WithRequestTimeout(timeout))
		return adapt(locker.TryLock, fair.ErrNotAcquired)
	case "05-reentrant":
		locker := reentrant.New(nodes[0],
			reentrant.WithKeyPrefix(prefix), reentrant.WithRequestTimeout(timeout))
		return adapt(locker.TryLock, reentrant.ErrNotAcquired)
	case "06-redlock":
		locker, err := redlock.New(nodes,
			redlock.WithKeyPrefix(prefix), redlock.WithRequestTimeout(timeout))
		require.NoError(t, err)
		return adapt(locker.TryLock, redlock.ErrNotAcquired)
	case "07-failover-demo":
		locker, err := failover.New(nodes,
			failover.WithKeyPrefix(prefix), failover.WithRequestTimeout(timeout))
		require.NoError(t, err)
		return adapt(locker.TryLock, failover.ErrNotAcquired)
	default:
		t.Fatalf("no adapter for %s", ch.Dir)
		return nil
	}
}

func adapt[L interface{ Unlock(context.Context) error }](
	tryLock func(context.Context, string, time.Duration) (L, error), errNotAcquired error,
) tryLockFunc {
	return func(ctx context.Context) (unlockFunc, error) {
		lock, err := tryLock(ctx, lockName, ttl)
		if errors.Is(err, errNotAcquired) {
			return nil, errBusy
		}
		if err != nil {
			return nil, err
		}
		return lock.Unlock, nil
	}
}

func newRedsync(nodes []redis.UniversalClient) tryLockFunc {
	var pools []redsyncredis.Pool
	for _, node := range nodes {
		pools = append(pools, goredis.NewPool(node))
	}
	locker := redsync.New(pools...)
	return func(ctx context.Context) (unlockFunc, error) {
		mutex := locker.NewMutex(lockName, redsync.WithExpiry(ttl))
		err := mutex.TryLockContext(ctx)
		if errors.As(err, new(*redsync.ErrTaken)) {
			return nil, errBusy
		}
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error {
			_, err := mutex.UnlockContext(ctx)
			return err
		}, nil
	}
}

func newBSM(nodes []redis.UniversalClient) tryLockFunc {
	locker := redislock.New(nodes[0])
	return func(ctx context.Context) (unlockFunc, error) {
		lock, err := locker.Obtain(ctx, lockName, ttl, nil)
		if errors.Is(err, redislock.ErrNotObtained) {
			return nil, errBusy
		}
		if err != nil {
			return nil, err
		}
		return lock.Release, nil
	}
}
