// Package exercise is the reference solution to the exercise of chapter 03.
package exercise

import (
	"context"
	"crypto/rand"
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
//   - It is idempotent: if a reply is lost and go-redis sends the command
//     again, Acquire still succeeds.
func Acquire(ctx context.Context, rdb *redis.Client, key string,
	ttl time.Duration) (token string, acquired bool, err error) {
	const script = `
		local key, token, ttl = KEYS[1], ARGV[1], ARGV[2]
		if redis.call('SET', key, token, 'NX', 'PX', ttl) then return 1 end
		if redis.call('GET', key) == token then return 1 end
		return 0`
	token = rand.Text()
	acquired, err = rdb.Eval(ctx, script, []string{key},
		token, ttl.Milliseconds()).Bool()
	return token, acquired, err
}

// Release releases the lock if token still holds it.
//
//   - If the key has expired or holds another token, it returns false and
//     changes nothing, even if the client pauses inside Release.
//   - If Redis fails, it returns the error.
func Release(ctx context.Context, rdb *redis.Client,
	key, token string) (released bool, err error) {
	const script = `
		if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
		return redis.call('DEL', KEYS[1])`
	return rdb.Eval(ctx, script, []string{key}, token).Bool()
}
