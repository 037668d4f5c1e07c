// A solution to the standalone exercise of chapter 02.

package exercise

import (
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

func Acquire(ctx context.Context, rdb *redis.Client, key string,
	ttl time.Duration) (string, bool, error) {
	id, err := rdb.Incr(ctx, "tokens").Result()
	if err != nil {
		return "", false, err
	}
	acquired, err := rdb.SetNX(ctx, key, id, ttl).Result()
	return fmt.Sprint(id), acquired, err
}

var release = redis.NewScript(`
	return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0`)

func Release(ctx context.Context, rdb *redis.Client, key, token string) (bool, error) {
	return release.Run(ctx, rdb, []string{key}, token).Bool()
}
