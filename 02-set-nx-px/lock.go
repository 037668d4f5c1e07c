// Package setnxpx is chapter 2: a lock that sets its key, a token and the TTL in one command.
//
// Its release has a deliberate bug, which chapter 3 fixes. Do not use it.
//
// Call [Do] with a lock's name. It is built on [Acquire] and [Release], which take the Redis key.
// Its errors are [ErrBusy] and [ErrLost].
package setnxpx

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"time"

	"github.com/redis/go-redis/v9"
)

// ErrBusy means that the lock was not acquired, because it was held when Redis last replied.
// It may be wrapped, so match it with errors.Is.
var ErrBusy = errors.New("lock busy")

// ErrLost means that the lock was lost, or that Redis did not confirm its release.
// It may be wrapped, so match it with errors.Is.
var ErrLost = errors.New("lock lost")

// Acquire makes one attempt to acquire the lock. The token is a random value that tells this
// acquisition from any other, so it must be new for each attempt.
func Acquire(ctx context.Context, rdb redis.UniversalClient, key, token string,
	ttl time.Duration) (acquired bool, err error) {
	if err := checkTTL(ttl); err != nil {
		return false, err
	}
	err = rdb.Do(ctx, "SET", key, token, "NX", "PX", ttl.Milliseconds()).Err()
	if errors.Is(err, redis.Nil) { // NX found the key, so the lock is busy.
		return false, nil
	}
	return err == nil, err
}

// Release releases the lock if token still holds it.
func Release(ctx context.Context, rdb redis.UniversalClient,
	key, token string) (released bool, err error) {
	holder, err := rdb.Get(ctx, key).Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		return false, err
	}
	if holder != token {
		return false, nil
	}
	// Bug: the key can expire here, and another client can acquire it before the DEL.
	deleted, err := rdb.Del(ctx, key).Result()
	return deleted == 1, err
}

// releaseTimeout limits the release, which ignores the caller's deadline.
const releaseTimeout = 20 * time.Second

// Do waits for the named lock until ctx is done, runs work and releases the lock. It returns
// ErrLost if the work outlived the TTL, or the release failed. Unlike Acquire, it takes a name
// and adds a prefix to get the key.
func Do(ctx context.Context, rdb redis.UniversalClient, name string, ttl time.Duration,
	work func(context.Context) error) (err error) {
	key := "lock:" + name
	var token string
	err = retry(ctx, func() (acquired bool, err error) {
		token = rand.Text()
		return Acquire(ctx, rdb, key, token, ttl)
	})
	if err != nil {
		return err
	}
	defer func() {
		// Release even if ctx has been cancelled.
		releaseCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
		defer cancel()
		released, releaseErr := Release(releaseCtx, rdb, key, token)
		if !released {
			err = errors.Join(err, fmt.Errorf("%w: %q", ErrLost, key), releaseErr)
		}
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
