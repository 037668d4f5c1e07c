// Package exercise is the reference solution to the exercise of chapter 01.
package exercise

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// Acquire makes one attempt to acquire the lock stored at key.
//
//   - Only one client succeeds, even if several try at the same time.
//   - The key expires after ttl, which need not be a whole number of seconds.
//   - If the lock is busy, Acquire returns false and leaves the key unchanged.
//   - If Redis fails, it returns the error. A busy lock is not an error.
func Acquire(ctx context.Context, rdb *redis.Client, key string,
	ttl time.Duration) (acquired bool, err error) {
	acquired, err = rdb.Do(ctx, "SETNX", key, "locked").Bool()
	if err != nil || !acquired {
		return false, err
	}
	// A crash here leaves a key that never expires. Chapter 02 fixes that.
	err = rdb.PExpire(ctx, key, ttl).Err()
	return err == nil, err
}

// Release releases the lock. If Redis fails, it returns the error.
func Release(ctx context.Context, rdb *redis.Client, key string) error {
	return rdb.Del(ctx, key).Err()
}
