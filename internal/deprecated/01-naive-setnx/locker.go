package naivesetnx

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/redis/go-redis/v9"
)

// A Locker acquires locks on one Redis. It is safe for concurrent use.
type Locker struct {
	rdb  redis.UniversalClient
	opts options
}

// New returns a Locker that stores its locks in rdb. It does not contact Redis.
// A nil client or an invalid option is reported when a lock is acquired.
func New(rdb redis.UniversalClient, opts ...Option) *Locker {
	l := &Locker{rdb: rdb, opts: defaultOptions()}
	for _, opt := range opts {
		opt(l)
	}
	return l
}

// TryLock makes one attempt to acquire the named lock with the given TTL.
// The error matches [ErrNotAcquired] if another client holds the lock.
func (l *Locker) TryLock(ctx context.Context, name string, ttl time.Duration) (*Lock, error) {
	if err := l.validate(ctx, name, ttl); err != nil {
		return nil, err
	}
	return l.attempt(ctx, name, ttl)
}

// Lock acquires the named lock, retrying with backoff until ctx is done. The TTL starts when
// the lock is acquired. If ctx is done while another client holds the lock, the error matches both
// [ErrNotAcquired] and the context's error.
//
// A Redis error is returned immediately.
func (l *Locker) Lock(ctx context.Context, name string, ttl time.Duration) (*Lock, error) {
	if err := l.validate(ctx, name, ttl); err != nil {
		return nil, err
	}
	backoff := l.opts.newBackoff()
	lock, err := l.attempt(ctx, name, ttl)
	for errors.Is(err, ErrNotAcquired) {
		if ctxErr := sleep(ctx, backoff.next()); ctxErr != nil {
			return nil, fmt.Errorf("%w: %w", ErrNotAcquired, ctxErr)
		}
		lock, err = l.attempt(ctx, name, ttl)
		if err != nil && contextErr(ctx) != nil {
			return nil, fmt.Errorf("%w: %w", ErrNotAcquired, withContextError(ctx, err))
		}
	}
	return lock, err
}

// attempt tries to acquire the lock once.
func (l *Locker) attempt(ctx context.Context, name string, ttl time.Duration) (*Lock, error) {
	key := l.redisKey(name)
	created, err := l.rdb.Do(ctx, "SETNX", key, "locked").Bool()
	if err != nil {
		return nil, opError("lock", name, withContextError(ctx, err))
	}
	if !created {
		return nil, ErrNotAcquired
	}
	// Deliberate bug: the key has no TTL yet. A crash here blocks every client forever.
	if err := l.rdb.PExpire(ctx, key, ttl).Err(); err != nil {
		return nil, opError("lock", name, withContextError(ctx, err))
	}
	return &Lock{locker: l, name: name}, nil
}

// validate rejects a call that cannot succeed, before anything is sent to Redis.
func (l *Locker) validate(ctx context.Context, name string, ttl time.Duration) error {
	if l == nil || isNil(l.rdb) {
		return errors.New("lock: no Redis client")
	}
	if name == "" {
		return errors.New("lock: the name is empty")
	}
	if err := l.opts.validate(ttl); err != nil {
		return opError("lock", name, err)
	}
	return ctx.Err()
}

// redisKey returns the Redis key of the named lock.
func (l *Locker) redisKey(name string) string {
	return "lock:" + name
}

// isNil reports whether rdb is nil or holds a nil pointer.
func isNil(rdb redis.UniversalClient) bool {
	if rdb == nil {
		return true
	}
	v := reflect.ValueOf(rdb)
	return v.Kind() == reflect.Pointer && v.IsNil()
}
