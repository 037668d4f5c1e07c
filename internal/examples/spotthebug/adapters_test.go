package spotthebug

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/docs/locktest"
)

// This file builds locktest adapters around the exercises' functions.

// stateless adapts a lock that keeps no state between acquisitions.
func stateless(
	tryLock func(context.Context, *redis.Client) (locktest.Lock, error),
) locktest.Adapter {
	return locktest.Adapter{New: func(env locktest.Env) locktest.TryLock {
		return func(ctx context.Context) (locktest.Lock, error) { return tryLock(ctx, env.Redis) }
	}}
}

// busyUnless converts the result of an attempt to a single error.
func busyUnless(ok bool, err error) error {
	if ok {
		return nil
	}
	return cmp.Or(err, errBusy)
}

type acquireFunc func(ctx context.Context, rdb *redis.Client, key, token string) (bool, error)

func withAcquire(try acquireFunc) locktest.Adapter {
	return stateless(func(ctx context.Context, rdb *redis.Client) (locktest.Lock, error) {
		a := &acquisition{rdb: rdb, key: key, token: newToken()}
		return locktest.Lock{Unlock: a.unlock}, busyUnless(try(ctx, rdb, key, a.token))
	})
}

// ignoreResult reports success even if the lock is busy.
func ignoreResult(ctx context.Context, rdb *redis.Client, key, token string) (bool, error) {
	_, err := setNX(ctx, rdb, key, token)
	return err == nil, err
}

type retryFunc func(ctx context.Context, rdb *redis.Client, key, token string, retries int) error

func withNoRetries(lock retryFunc) locktest.Adapter {
	try := func(ctx context.Context, rdb *redis.Client, key, token string) (bool, error) {
		err := lock(ctx, rdb, key, token, 0)
		return err == nil, err
	}
	return withAcquire(try)
}

// withTwoCallers alternates between lockOrder and another call site.
func withTwoCallers(other acquireFunc) locktest.Adapter {
	callers := []acquireFunc{lockOrder, other}
	var calls atomic.Int64
	return withAcquire(func(ctx context.Context, rdb *redis.Client, _, token string) (bool, error) {
		caller := callers[calls.Add(1)%2]
		return caller(ctx, rdb, "order:1", token)
	})
}

func withSharedMutex() locktest.Adapter {
	return locktest.Adapter{New: func(env locktest.Env) locktest.TryLock {
		m := newMutex(env.Redis, key)
		return func(ctx context.Context) (locktest.Lock, error) {
			return locktest.Lock{Unlock: m.unlock}, busyUnless(m.tryLock(ctx))
		}
	}}
}

func withHandler(serve handlerFunc) locktest.Adapter {
	return locktest.Adapter{New: func(env locktest.Env) locktest.TryLock {
		return locktest.FromDo(func(ctx context.Context, work func(context.Context) error) error {
			return serve(ctx, env.Redis, key, work)
		})
	}}
}

type extendFunc func(context.Context, *redis.Client, string, string, time.Time) (bool, error)

// extendBlindly gives renewLease the signature of extendUntil.
func extendBlindly(
	ctx context.Context, rdb *redis.Client, key, _ string, _ time.Time,
) (bool, error) {
	return renewLease(ctx, rdb, key)
}

func withExtend(extendUntil extendFunc) locktest.Adapter {
	adapter := stateless(func(ctx context.Context, rdb *redis.Client) (locktest.Lock, error) {
		a, err := acquire(ctx, rdb, key)
		extend := func(ctx context.Context, ttl time.Duration) error {
			return busyUnless(extendUntil(ctx, rdb, key, a.token, time.Now().Add(ttl)))
		}
		return locktest.Lock{Unlock: a.unlock, Extend: extend}, err
	})
	adapter.Extends = true
	return adapter
}

// withWatch runs watch in the background for as long as the lock is held.
func withWatch(watch watchFunc) locktest.Adapter {
	adapter := stateless(func(ctx context.Context, rdb *redis.Client) (locktest.Lock, error) {
		sent := time.Now()
		a, err := acquire(ctx, rdb, key)
		if err != nil {
			return locktest.Lock{}, err
		}
		held, cancel := context.WithCancelCause(ctx)
		go watch(held, rdb, key, a.token, sent, cancel)
		unlock := func(ctx context.Context) error {
			cancel(nil)
			return a.unlock(ctx)
		}
		return locktest.Lock{Unlock: unlock, Lost: held.Done()}, nil
	})
	adapter.ReportsLoss = true
	return adapter
}

// withRenewals is withWatch for a watch that keeps renewing the key.
func withRenewals(watch watchFunc) locktest.Adapter {
	adapter := withWatch(watch)
	adapter.Renews = true
	return adapter
}

// withDeadline renews once and stops the holder at the deadline that the renewal returns.
func withDeadline(renew renewFunc) locktest.Adapter {
	return withWatch(func(ctx context.Context, rdb *redis.Client, key, token string,
		sent time.Time, lost context.CancelCauseFunc) {
		timer := time.AfterFunc(validityFixed(time.Since(sent)), func() { lost(errLost) })
		if deadline, err := renew(ctx, rdb, key, token); err == nil {
			timer.Reset(time.Until(deadline))
		}
	})
}

// withValidity never renews, and stops the holder when its validity has elapsed.
func withValidity(validity func(elapsed time.Duration) time.Duration) locktest.Adapter {
	return withWatch(func(_ context.Context, _ *redis.Client, _, _ string,
		sent time.Time, lost context.CancelCauseFunc) {
		time.AfterFunc(validity(time.Since(sent)), func() { lost(errLost) })
	})
}

// withWatchdogs calls newWatchdogs once for each process.
func withWatchdogs(newWatchdogs func() startFunc) locktest.Adapter {
	return locktest.Adapter{Renews: true, New: func(env locktest.Env) locktest.TryLock {
		start := newWatchdogs()
		return func(ctx context.Context) (locktest.Lock, error) {
			a, err := acquire(ctx, env.Redis, key)
			if err != nil {
				return locktest.Lock{}, err
			}
			stop := start(env.Redis, key, a.token)
			return locktest.Lock{Unlock: func(ctx context.Context) error {
				stop()
				return a.unlock(ctx)
			}}, nil
		}
	}}
}

func tryLockWithoutOwner(m *manager, ctx context.Context, key, _ string) (bool, error) {
	return m.tryLock(ctx, key)
}

// withReentry adds the release that the exercises leave out.
func withReentry(tryLock reenterFunc) locktest.Adapter {
	adapter := stateless(func(ctx context.Context, rdb *redis.Client) (locktest.Lock, error) {
		m := newManager(rdb)
		owner := newToken()
		var lock locktest.Lock
		lock.Unlock = func(ctx context.Context) error {
			h := m.held[key]
			if h == nil {
				return errLost
			}
			h.depth--
			if h.depth > 0 {
				return nil
			}
			return release(ctx, rdb, key, h.id)
		}
		lock.Reenter = func(ctx context.Context) (locktest.Lock, error) {
			return lock, busyUnless(tryLock(m, ctx, key, owner))
		}
		return lock.Reenter(ctx)
	})
	adapter.Reentrant = true
	return adapter
}

// withOnePermit uses the counting semaphore as a lock.
func withOnePermit() locktest.Adapter {
	return stateless(func(ctx context.Context, rdb *redis.Client) (locktest.Lock, error) {
		unlock := func(ctx context.Context) error { return releasePermit(ctx, rdb, key) }
		return locktest.Lock{Unlock: unlock}, busyUnless(acquirePermit(ctx, rdb, key, 1))
	})
}
