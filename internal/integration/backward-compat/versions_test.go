// Package compat_test verifies that the current code is compatible with every release: the API
// still exists, options mean the same, and old and new clients can share a lock during a rolling
// deployment. Frozen copies of the released locks are in testdata/released.
package compat_test

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	old03 "example.com/redislock/internal/integration/backward-compat/testdata/released/03-safe-release"
	old04 "example.com/redislock/internal/integration/backward-compat/testdata/released/04-watchdog"
	old05 "example.com/redislock/internal/integration/backward-compat/testdata/released/05-reentrant"
	old06 "example.com/redislock/internal/integration/backward-compat/testdata/released/06-redlock"
	old07 "example.com/redislock/internal/integration/backward-compat/testdata/released/07-failover-demo"
	oldfair "example.com/redislock/internal/integration/backward-compat/testdata/released/e31c5a0/fair"
	"example.com/redislock/internal/locks"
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

// version is one release of one lock.
type version struct {
	name                      string
	open                      opener
	errNotAcquired, errStolen error
}

// firstRelease has the locks of commit 9324c4e by chapter number.
var firstRelease = map[string]version{
	"03": {
		name: "9324c4e", open: single(old03.New),
		errNotAcquired: old03.ErrNotAcquired, errStolen: old03.ErrStolen,
	},
	"04": {
		name: "9324c4e", open: single(old04.New),
		errNotAcquired: old04.ErrNotAcquired, errStolen: old04.ErrStolen,
	},
	"05": {
		name: "9324c4e", open: single(old05.New),
		errNotAcquired: old05.ErrNotAcquired, errStolen: old05.ErrStolen,
	},
	"06": {
		name: "9324c4e", open: quorum(old06.New),
		errNotAcquired: old06.ErrNotAcquired, errStolen: old06.ErrStolen,
	},
	"07": {
		name: "9324c4e", open: quorum(old07.New),
		errNotAcquired: old07.ErrNotAcquired, errStolen: old07.ErrStolen,
	},
}

// holderName has characters that a lock must escape.
const holderName = "pod-7, shop"

var releasedFair = version{
	name:           "e31c5a0 fair with holder",
	open:           single(oldfair.New, oldfair.WithHolder(holderName)),
	errNotAcquired: oldfair.ErrNotAcquired,
	errStolen:      oldfair.ErrStolen,
}

// current returns the version of a lock that is in this checkout.
func current(ch locks.Chapter, name string, opts locks.Options) version {
	open := func(_ require.TestingT, nodes ...redis.UniversalClient) locker {
		return adapt(ch.New(opts, nodes...))
	}
	return version{
		name:           name,
		open:           open,
		errNotAcquired: ch.ErrNotAcquired,
		errStolen:      ch.ErrStolen,
	}
}

func tokenOf(lock locks.Lock) string { return lock.(interface{ Token() string }).Token() }
