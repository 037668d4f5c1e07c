package interview

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

var errLockLost = errors.New("lock lost")

const renewScript = `
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

// watch renews a lock whose SET was sent at start, until stop is called or ctx is done.
// The returned context is cancelled before the key can expire.
func watch(ctx context.Context, rdb *redis.Client, key, token string,
	start time.Time, ttl time.Duration) (held context.Context, stop func()) {
	held, cancel := context.WithCancelCause(ctx)
	validity := ttl - ttl/100 - 2*time.Millisecond // a margin for clock drift and timer precision
	deadline := time.AfterFunc(validity-time.Since(start), func() { cancel(errLockLost) })
	go func() {
		defer deadline.Stop()
		for {
			select {
			case <-held.Done():
				return
			case <-time.After(ttl / 3):
			}
			sent := time.Now()
			ok, err := rdb.Eval(held, renewScript, []string{key}, token, ttl.Milliseconds()).Bool()
			if err != nil {
				continue // The outcome is unknown, so keep the old deadline.
			}
			if !ok {
				cancel(errLockLost)
				return
			}
			deadline.Reset(validity - time.Since(sent))
		}
	}()
	return held, func() { cancel(nil) }
}

// withLock runs work under a renewed lock, and cancels its context if the lock is lost.
func withLock(ctx context.Context, rdb *redis.Client, key string,
	work func(context.Context) error) (err error) {
	start := time.Now()
	token, err := lock(ctx, rdb, key) // SET key token NX PX 30000
	if err != nil {
		return err
	}
	held, stop := watch(ctx, rdb, key, token, start, 30*time.Second)
	defer func() {
		stop()
		released, unlockErr := unlock(context.WithoutCancel(ctx), rdb, key, token)
		if unlockErr == nil && !released {
			unlockErr = errLockLost
		}
		err = errors.Join(err, unlockErr)
	}()
	err = work(held)
	return errors.Join(err, context.Cause(held))
}
