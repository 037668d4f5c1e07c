package shared

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	watchdog "example.com/redislock/04-watchdog/production"
)

// Cached returns the value of key. On a miss, one caller runs fill and caches the result for ttl.
// An empty value counts as a miss, so fill should return a placeholder instead, such as "none".
//
// The lock has the same name as the entry, so a locker on the same Redis needs a key prefix.
// Without one, a miss returns an error, and a concurrent call can return the lock's token as the
// value.
func Cached(
	ctx context.Context, rdb redis.UniversalClient, locker *watchdog.Locker,
	key string, ttl time.Duration, fill func(context.Context) (string, error),
) (string, error) {
	fillAndStore := func(ctx context.Context) (string, error) {
		value, err := fill(ctx)
		if err != nil {
			return "", err
		}
		return value, rdb.Set(ctx, key, value, ttl).Err()
	}
	return loadOrCompute(ctx, locker, key, loader(rdb, key), fillAndStore)
}
