package locks

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// Each package's Locker returns that package's own *Lock, so none implements Locker directly.
// In this file L is a package's *Locker, K its *Lock, and O its Option type.

type packageLock interface {
	comparable
	Lock
}

type packageLocker[K packageLock] interface {
	TryLock(ctx context.Context, key string, ttl time.Duration) (K, error)
	Lock(ctx context.Context, key string, ttl time.Duration) (K, error)
	Do(ctx context.Context, key string, ttl time.Duration, fn func(context.Context) error) error
}

// adapter implements Locker with a package's *Locker.
type adapter[K packageLock] struct{ locker packageLocker[K] }

func adapt[K packageLock](locker packageLocker[K]) Locker { return adapter[K]{locker} }

func (a adapter[K]) TryLock(ctx context.Context, key string, ttl time.Duration) (Lock, error) {
	lock, err := a.locker.TryLock(ctx, key, ttl)
	return asLock(lock), err
}

func (a adapter[K]) Lock(ctx context.Context, key string, ttl time.Duration) (Lock, error) {
	lock, err := a.locker.Lock(ctx, key, ttl)
	return asLock(lock), err
}

func (a adapter[K]) Do(
	ctx context.Context, key string, ttl time.Duration, fn func(context.Context) error,
) error {
	return a.locker.Do(ctx, key, ttl, fn)
}

// asLock converts a package's *Lock so that a nil pointer becomes a nil interface.
func asLock[K packageLock](lock K) Lock {
	var none K
	if lock == none {
		return nil
	}
	return lock
}

// adaptFromContext turns a package's FromContext into Chapter.FromContext.
func adaptFromContext[K packageLock](from func(context.Context) K) func(context.Context) Lock {
	return func(ctx context.Context) Lock { return asLock(from(ctx)) }
}

// openSingle turns a single-node package's New into Chapter.Open.
func openSingle[L packageLocker[K], K packageLock, O any](
	newLocker func(redis.UniversalClient, ...O) L, funcs optionFuncs[O],
) func([]redis.UniversalClient, Options) (Locker, error) {
	return func(nodes []redis.UniversalClient, o Options) (Locker, error) {
		return adapt[K](newLocker(nodes[0], funcs.convert(o)...)), nil
	}
}

// openQuorum turns a multi-node package's New into Chapter.Open.
func openQuorum[L packageLocker[K], K packageLock, O any](
	newLocker func([]redis.UniversalClient, ...O) (L, error), funcs optionFuncs[O],
) func([]redis.UniversalClient, Options) (Locker, error) {
	return func(nodes []redis.UniversalClient, o Options) (Locker, error) {
		locker, err := newLocker(nodes, funcs.convert(o)...)
		if err != nil {
			return nil, err
		}
		return adapt[K](locker), nil
	}
}
