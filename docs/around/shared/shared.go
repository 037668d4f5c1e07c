// Package shared uses double-checked locking so that one server computes a value and the others
// reuse it. The examples are a cache entry and an OAuth access token.
package shared

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	watchdog "example.com/redislock/04-watchdog/production"
)

const lockTTL = 30 * time.Second

// loadOrCompute returns the value from load. On a miss (an empty string), one caller runs compute,
// which stores the value, while the others wait for the lock. A value from compute is used even if
// it comes with an error, so compute must never return a partial one.
func loadOrCompute(
	ctx context.Context, locker *watchdog.Locker, name string,
	load, compute func(context.Context) (string, error),
) (string, error) {
	value, err := load(ctx)
	if value != "" || err != nil {
		return value, err
	}
	err = locker.Do(ctx, name, lockTTL, func(ctx context.Context) error {
		stored, err := load(ctx) // the previous holder may have stored it
		if err != nil {
			return err
		}
		if stored == watchdog.FromContext(ctx).Token() {
			return fmt.Errorf("the lock %q has no key prefix, so it shares the value's key", name)
		}
		if stored != "" {
			value = stored
			return nil
		}
		value, err = compute(ctx)
		return err
	})
	if value == "" {
		return "", err
	}
	return value, nil // usable even if caching it or releasing the lock failed
}

// loader returns a function that reads key, and returns an empty string if it is missing.
func loader(rdb redis.UniversalClient, key string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		value, err := rdb.Get(ctx, key).Result()
		if errors.Is(err, redis.Nil) {
			return "", nil
		}
		return value, err
	}
}
