// A correct solution without Lua: it releases in a WATCH transaction.

package exercise

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

func Acquire(ctx context.Context, rdb *redis.Client, key string,
	ttl time.Duration) (string, bool, error) {
	token := rand.Text()
	acquired, err := rdb.SetNX(ctx, key, token, ttl).Result()
	if acquired || err != nil {
		return token, acquired, err
	}
	holder, err := rdb.Get(ctx, key).Result()
	if errors.Is(err, redis.Nil) {
		return "", false, nil
	}
	return token, holder == token, err
}

func Release(ctx context.Context, rdb *redis.Client, key, token string) (released bool, err error) {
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
