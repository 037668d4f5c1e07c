// Package exercise is the reference solution to the exercise of chapter 05.
package exercise

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// Acquire adds a hold to the lock at key if it is free or owner holds it. The
// owner identifies a unit of work, and the token one of its acquisitions. Both
// are alphanumeric. How you store them in the key is up to you.
//
//   - Only one owner succeeds, even if several try at the same time.
//   - The key expires after ttl, even if the client crashes inside Acquire.
//     A nested call extends the remaining TTL to ttl, but never shortens it.
//   - If the lock is busy, Acquire returns false and leaves the key unchanged.
//   - If Redis fails, it returns the error. A busy lock is not an error.
//   - It is idempotent: a retry with the same token succeeds but adds no hold.
func Acquire(ctx context.Context, rdb *redis.Client, key, owner, token string,
	ttl time.Duration) (acquired bool, err error) {
	// The key is a hash that maps each hold's token to the owner.
	const script = `
		local key, owner, token, ttl = KEYS[1], ARGV[1], ARGV[2], ARGV[3]
		local holder = redis.call('HVALS', key)[1]
		if holder and holder ~= owner then return 0 end
		redis.call('HSET', key, token, owner)
		if redis.call('PTTL', key) < tonumber(ttl) then
			redis.call('PEXPIRE', key, ttl)
		end
		return 1`
	return rdb.Eval(ctx, script, []string{key},
		owner, token, ttl.Milliseconds()).Bool()
}

// Release removes one hold. Holds may be released in any order.
//
//   - The last release frees the lock. Earlier ones leave its TTL unchanged.
//   - If the hold has expired or was already released, Release returns false
//     and changes nothing, even if the client pauses inside Release.
//   - If Redis fails, it returns the error.
func Release(ctx context.Context, rdb *redis.Client,
	key, owner, token string) (released bool, err error) {
	// Redis deletes a hash together with its last field.
	removed, err := rdb.HDel(ctx, key, token).Result()
	return removed == 1, err
}
