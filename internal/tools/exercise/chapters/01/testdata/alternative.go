// A correct solution that sets the key and its TTL in one command.

package alternative

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

func Acquire(ctx context.Context, rdb redis.UniversalClient, key string,
	ttl time.Duration) (bool, error) {
	return rdb.SetNX(ctx, key, 1, ttl).Result()
}

func Release(ctx context.Context, rdb redis.UniversalClient, key string) error {
	if rdb.Unlink(ctx, key).Err() != nil {
		return errors.New("could not unlock")
	}
	return nil
}
