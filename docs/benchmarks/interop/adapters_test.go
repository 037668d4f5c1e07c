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

// newChapterLock applies prefix only to a production lock. That of a lock.go is in its source.
func newChapterLock(
	t *testing.T, ch locks.Chapter, prefix string, nodes []redis.UniversalClient,
) tryLockFunc {
	const timeout = 10 * time.Second // for a busy machine
	locker, err := ch.Open(nodes, locks.Options{KeyPrefix: &prefix, RequestTimeout: timeout})
	require.NoError(t, err)
	return func(ctx context.Context) (unlockFunc, error) {
		lock, err := locker.TryLock(ctx, lockName, ttl)
		if errors.Is(err, ch.ErrNotAcquired) {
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
