// Package naivesetnx is chapter 1: a lock that is one Redis key, created with SETNX (set if
// it does not exist).
//
// It has two deliberate bugs, which chapters 2 and 3 fix. Do not use it.
//
// Call [Do] with a lock's name. It is built on [Acquire] and [Release], which take the Redis key.
// Do returns [ErrBusy], or its context's error, if the lock stays held.
package naivesetnx

import (
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"time"

	"github.com/redis/go-redis/v9"
)

// ErrBusy means that the lock was not acquired, because it was held when Redis last replied.
// It may be wrapped, so match it with errors.Is.
var ErrBusy = errors.New("lock busy")

// Acquire makes one attempt to acquire the lock. A busy lock is not an error.
func Acquire(ctx context.Context, rdb redis.UniversalClient, key string,
	ttl time.Duration) (acquired bool, err error) {
	if err := checkTTL(ttl); err != nil {
		return false, err
	}
	// rdb.Do sends exactly this command. rdb.SetNX would also set the TTL, and hide the bug.
	acquired, err = rdb.Do(ctx, "SETNX", key, "locked").Bool()
	if err != nil || !acquired {
		return false, err
	}
	// Bug: the key has no TTL yet, so a crash here blocks every client forever.
	err = rdb.PExpire(ctx, key, ttl).Err()
	return err == nil, err
}

// Release releases the lock.
func Release(ctx context.Context, rdb redis.UniversalClient, key string) error {
	// Bug: if our key has expired, this deletes the next holder's.
	return rdb.Del(ctx, key).Err()
}

// releaseTimeout limits the release, which ignores the caller's deadline.
const releaseTimeout = 20 * time.Second

// Do waits for the named lock until ctx is done, runs work and releases the lock. Unlike Acquire,
// it takes a name and adds a prefix to get the key.
func Do(ctx context.Context, rdb redis.UniversalClient, name string, ttl time.Duration,
	work func(context.Context) error) (err error) {
	key := "lock:" + name
	err = retry(ctx, func() (acquired bool, err error) {
		return Acquire(ctx, rdb, key, ttl)
	})
	if err != nil {
		return err
	}
	defer func() {
		// Release even if ctx has been cancelled.
		releaseCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
		defer cancel()
		releaseErr := Release(releaseCtx, rdb, key)
		err = errors.Join(err, releaseErr)
	}()
	return work(ctx)
}

// The delay between two attempts doubles from minDelay up to maxDelay.
const minDelay, maxDelay = 10 * time.Millisecond, 500 * time.Millisecond

// retry calls attempt while the lock is busy, until ctx is done or Redis fails. The delay has
// jitter, so that waiters do not all retry together.
func retry(ctx context.Context, attempt func() (acquired bool, err error)) error {
	for delay := minDelay; ; delay = min(2*delay, maxDelay) {
		acquired, err := attempt()
		if acquired || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ErrBusy, ctx.Err())
		case <-time.After(delay/2 + mathrand.N(delay/2)):
		}
	}
}

// checkTTL rejects a TTL that is too short to work, such as 30 where 30*time.Second was meant.
func checkTTL(ttl time.Duration) error {
	if ttl < 10*time.Millisecond {
		return fmt.Errorf("TTL %v is too short: the minimum is 10ms", ttl)
	}
	return nil
}
