// A correct solution without Lua: it releases in a WATCH transaction.

package alternative

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

func Acquire(ctx context.Context, rdb redis.UniversalClient, key, token string,
	ttl time.Duration) (bool, error) {
	acquired, err := rdb.SetNX(ctx, key, token, ttl).Result()
	if acquired || err != nil {
		return acquired, err
	}
	holder, err := rdb.Get(ctx, key).Result()
	if errors.Is(err, redis.Nil) {
		return false, nil
	}
	return holder == token, err
}

func Release(ctx context.Context, rdb redis.UniversalClient,
	key, token string) (released bool, err error) {
	err = rdb.Watch(ctx, func(tx *redis.Tx) error {
		holder, err := tx.Get(ctx, key).Result()
		if err != nil || holder != token {
			return err
		}
		_, err = tx.TxPipelined(ctx, func(pipe redis.Pipeliner) error {
			return pipe.Del(ctx, key).Err()
		})
		released = err == nil
		return err
	}, key)
	if errors.Is(err, redis.Nil) || errors.Is(err, redis.TxFailedErr) {
		return false, nil
	}
	return released, err
}
