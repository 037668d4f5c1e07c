// Package exercise is the reference solution to the exercise of chapter 02.
package exercise

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// Acquire makes one attempt to acquire the lock stored at key, and returns a
// token that is unique to this acquisition.
//
//   - Only one client succeeds, even if several try at the same time.
//   - The key expires after ttl, even if the client crashes inside Acquire.
//   - If the lock is busy, Acquire returns false and leaves the key unchanged.
//   - If Redis fails, it returns the error. A busy lock is not an error.
func Acquire(ctx context.Context, rdb *redis.Client, key string,
	ttl time.Duration) (token string, acquired bool, err error) {
	token = rand.Text()
	err = rdb.Do(ctx, "SET", key, token, "NX", "PX", ttl.Milliseconds()).Err()
	if errors.Is(err, redis.Nil) {
		return "", false, nil
	}
	return token, err == nil, err
}

// Release releases the lock if token still holds it.
//
//   - If the key has expired or holds another token, it returns false and
//     changes nothing.
//   - If Redis fails, it returns the error.
func Release(ctx context.Context, rdb *redis.Client,
	key, token string) (released bool, err error) {
	holder, err := rdb.Get(ctx, key).Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		return false, err
	}
	if holder != token {
		return false, nil
	}
	// The key can expire between GET and DEL. Chapter 03 fixes that.
	deleted, err := rdb.Del(ctx, key).Result()
	return deleted == 1, err
}
