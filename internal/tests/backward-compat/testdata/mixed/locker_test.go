// Package mixed runs released and current locks side by side on one key, as in a rolling
// deployment, so that each must understand what the other has stored.
//
// The released packages exist only in the workspace that ../../workspace.go creates.
package mixed

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
)

// The releases. An import name such as v1ch03 stands for chapter 03 of release v1.
const (
	v1 = "9324c4e"
	v2 = "e31c5a0"
	v3 = "c1459f7"
	v4 = "4683477"
	v5 = "e9d5efc"
)

const (
	lockName = "order:1"
	lockKey  = "lock:order:1"
	queueKey = "queue:{lock:order:1}"
	fenceKey = "fence:{lock:order:1}"
	ttl      = 30 * time.Second
)

// locker acquires lockName with any version of any lock.
type locker struct {
	tryLock, lock func(context.Context) (locks.Lock, error)
}

// opener creates a locker on the given nodes.
type opener func(t require.TestingT, nodes ...redis.UniversalClient) locker

// typedLocker is a package's own Locker, which returns that package's Lock type K.
type typedLocker[K locks.Lock] interface {
	TryLock(context.Context, string, time.Duration) (K, error)
	Lock(context.Context, string, time.Duration) (K, error)
}

func adapt[K locks.Lock](l typedLocker[K]) locker {
	return locker{
		tryLock: func(ctx context.Context) (locks.Lock, error) {
			return l.TryLock(ctx, lockName, ttl)
		},
		lock: func(ctx context.Context) (locks.Lock, error) {
			return l.Lock(ctx, lockName, ttl)
		},
	}
}

// single adapts the New function of a single-node lock.
func single[L typedLocker[K], K locks.Lock, O any](
	newLocker func(redis.UniversalClient, ...O) L, opts ...O,
) opener {
	return func(_ require.TestingT, nodes ...redis.UniversalClient) locker {
		return adapt[K](newLocker(nodes[0], opts...))
	}
}

// quorum adapts the New function of a multi-node lock.
func quorum[L typedLocker[K], K locks.Lock, O any](
	newLocker func([]redis.UniversalClient, ...O) (L, error), opts ...O,
) opener {
	return func(t require.TestingT, nodes ...redis.UniversalClient) locker {
		l, err := newLocker(nodes, opts...)
		require.NoError(t, err)
		return adapt[K](l)
	}
}

func tokenOf(lock locks.Lock) string { return lock.(interface{ Token() string }).Token() }
