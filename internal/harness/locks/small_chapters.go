package locks

import (
	"cmp"
	"context"
	"crypto/rand"

	naivesetnx "example.com/redislock/01-naive-setnx"
	setnxpx "example.com/redislock/02-set-nx-px"
	saferelease "example.com/redislock/03-safe-release"
	watchdog "example.com/redislock/04-watchdog"
	reentrant "example.com/redislock/05-reentrant"
	redlock "example.com/redislock/06-redlock"
	failover "example.com/redislock/07-failover-demo"
)

// smallLocks has the functions of each chapter's lock.go, by folder.
var smallLocks = map[string]smallFuncs{
	"01-naive-setnx": {
		tryLock: func(ctx context.Context, r request) (Lock, error) {
			key := "lock:" + r.name
			if acquired, err := naivesetnx.Acquire(ctx, r.rdb, key, r.ttl); !acquired {
				return nil, cmp.Or(err, naivesetnx.ErrBusy)
			}
			release := func(ctx context.Context) (bool, error) {
				err := naivesetnx.Release(ctx, r.rdb, key)
				return err == nil, err
			}
			return &plainLock{r.name, release, nil}, nil
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return naivesetnx.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
		errBusy: naivesetnx.ErrBusy,
	},
	"02-set-nx-px": {
		tryLock: func(ctx context.Context, r request) (Lock, error) {
			key, token := "lock:"+r.name, rand.Text()
			if acquired, err := setnxpx.Acquire(ctx, r.rdb, key, token, r.ttl); !acquired {
				return nil, cmp.Or(err, setnxpx.ErrBusy)
			}
			release := func(ctx context.Context) (bool, error) {
				return setnxpx.Release(ctx, r.rdb, key, token)
			}
			return &plainLock{r.name, release, setnxpx.ErrLost}, nil
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return setnxpx.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
		errBusy: setnxpx.ErrBusy,
		errLost: setnxpx.ErrLost,
	},
	"03-safe-release": {
		tryLock: func(ctx context.Context, r request) (Lock, error) {
			key, token := "lock:"+r.name, rand.Text()
			if acquired, err := saferelease.Acquire(ctx, r.rdb, key, token, r.ttl); !acquired {
				return nil, cmp.Or(err, saferelease.ErrBusy)
			}
			release := func(ctx context.Context) (bool, error) {
				return saferelease.Release(ctx, r.rdb, key, token)
			}
			return &plainLock{r.name, release, saferelease.ErrLost}, nil
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return saferelease.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
		errBusy: saferelease.ErrBusy,
		errLost: saferelease.ErrLost,
	},
	"04-watchdog": {
		tryLock: func(ctx context.Context, r request) (Lock, error) {
			return r.asLock(watchdog.TryLock(ctx, r.rdb, r.name, r.ttl))
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return watchdog.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
		errBusy: watchdog.ErrBusy,
		errLost: watchdog.ErrLost,
	},
	"05-reentrant": {
		tryLock: func(ctx context.Context, r request) (Lock, error) {
			return r.asLock(reentrant.TryLock(ctx, r.rdb, r.name, r.ttl))
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return reentrant.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
		errBusy: reentrant.ErrBusy,
		errLost: reentrant.ErrLost,
	},
	"06-redlock": {
		tryLock: func(ctx context.Context, r request) (Lock, error) {
			return r.asLock(redlock.TryLock(ctx, r.nodes, r.name, r.ttl))
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return redlock.Do(ctx, r.nodes, r.name, r.ttl, work)
		},
		errBusy: redlock.ErrBusy,
		errLost: redlock.ErrLost,
	},
	"07-failover-demo": {
		tryLock: func(ctx context.Context, r request) (Lock, error) {
			return r.asLock(failover.TryLock(ctx, r.nodes, r.name, r.ttl))
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			fenced := func(ctx context.Context, fence int64) error {
				return work(context.WithValue(ctx, fenceKey{}, fence))
			}
			return failover.Do(ctx, r.nodes, r.name, r.ttl, fenced)
		},
		errBusy: failover.ErrBusy,
		errLost: failover.ErrLost,
	},
}
