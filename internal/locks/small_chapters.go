package locks

import (
	"context"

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
		acquire: func(ctx context.Context, r request) (h hold, acquired bool, err error) {
			acquired, err = naivesetnx.Acquire(ctx, r.rdb, r.key, r.ttl)
			h.release = func(ctx context.Context) (bool, error) {
				err := naivesetnx.Release(ctx, r.rdb, r.key)
				return err == nil, err
			}
			return h, acquired, err
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return naivesetnx.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
	},
	"02-set-nx-px": {
		acquire: func(ctx context.Context, r request) (h hold, acquired bool, err error) {
			acquired, err = setnxpx.Acquire(ctx, r.rdb, r.key, r.token, r.ttl)
			h.release = func(ctx context.Context) (bool, error) {
				return setnxpx.Release(ctx, r.rdb, r.key, r.token)
			}
			return h, acquired, err
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return setnxpx.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
		errLost: setnxpx.ErrLost,
	},
	"03-safe-release": {
		acquire: func(ctx context.Context, r request) (h hold, acquired bool, err error) {
			acquired, err = saferelease.Acquire(ctx, r.rdb, r.key, r.token, r.ttl)
			h.release = func(ctx context.Context) (bool, error) {
				return saferelease.Release(ctx, r.rdb, r.key, r.token)
			}
			return h, acquired, err
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return saferelease.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
		errLost: saferelease.ErrLost,
	},
	"04-watchdog": {
		acquire: func(ctx context.Context, r request) (h hold, acquired bool, err error) {
			deadline, acquired, err := watchdog.Acquire(ctx, r.rdb, r.key, r.token, r.ttl)
			h.release = func(ctx context.Context) (bool, error) {
				return watchdog.Release(ctx, r.rdb, r.key, r.token)
			}
			h.watch = func(ctx context.Context) context.Context {
				return watchdog.Watch(ctx, r.rdb, r.key, r.token, deadline, r.ttl)
			}
			return h, acquired, err
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return watchdog.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
		errLost: watchdog.ErrLost,
	},
	"05-reentrant": {
		acquire: func(ctx context.Context, r request) (h hold, acquired bool, err error) {
			owner, ok := ctx.Value(ownerKey{}).(string)
			if !ok {
				owner = r.token
			}
			deadline, acquired, err := reentrant.Acquire(ctx, r.rdb, r.key, owner, r.token, r.ttl)
			h.release = func(ctx context.Context) (bool, error) {
				return reentrant.Release(ctx, r.rdb, r.key, r.token)
			}
			h.watch = func(ctx context.Context) context.Context {
				return reentrant.Watch(ctx, r.rdb, r.key, r.token, deadline, r.ttl)
			}
			return h, acquired, err
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return reentrant.Do(ctx, r.rdb, r.name, r.ttl, work)
		},
		errLost: reentrant.ErrLost,
	},
	"06-redlock": {
		acquire: func(ctx context.Context, r request) (h hold, acquired bool, err error) {
			deadline, acquired, err := redlock.Acquire(ctx, r.nodes, r.key, r.token, r.ttl)
			h.release = func(ctx context.Context) (bool, error) {
				return redlock.Release(ctx, r.nodes, r.key, r.token)
			}
			h.watch = func(ctx context.Context) context.Context {
				return redlock.Watch(ctx, r.nodes, r.key, r.token, deadline, r.ttl)
			}
			return h, acquired, err
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			return redlock.Do(ctx, r.nodes, r.name, r.ttl, work)
		},
		errLost: redlock.ErrLost,
	},
	"07-failover-demo": {
		acquire: func(ctx context.Context, r request) (h hold, acquired bool, err error) {
			grant, acquired, err := failover.Acquire(ctx, r.nodes, r.key, r.token, r.ttl)
			h.release = func(ctx context.Context) (bool, error) {
				return failover.Release(ctx, r.nodes, r.key, r.token)
			}
			h.watch = func(ctx context.Context) context.Context {
				return failover.Watch(ctx, r.nodes, r.key, r.token, grant.Deadline, r.ttl)
			}
			h.fence = grant.Fence
			return h, acquired, err
		},
		do: func(ctx context.Context, r request, work func(context.Context) error) error {
			fenced := func(ctx context.Context, fence int64) error {
				return work(context.WithValue(ctx, fenceKey{}, fence))
			}
			return failover.Do(ctx, r.nodes, r.name, r.ttl, fenced)
		},
		errLost: failover.ErrLost,
	},
}
