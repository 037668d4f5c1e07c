// Package exercise is the reference solution to the exercise of chapter 07.
package exercise

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// Acquire is SET key token NX PX ttl with a fencing token. It may use more keys.
//
//   - The fencing token is positive and higher than that of every earlier
//     holder, even if a client pauses inside Acquire. Do not rely on clocks.
//   - If the lock is busy, Acquire returns false and leaves the key unchanged.
//   - If Redis fails, it returns the error. A busy lock is not an error.
func Acquire(ctx context.Context, rdb *redis.Client, key, token string,
	ttl time.Duration) (fence int64, acquired bool, err error) {
	const script = `
		local key, counter, token, ttl = KEYS[1], KEYS[2], ARGV[1], ARGV[2]
		if not redis.call('SET', key, token, 'NX', 'PX', ttl) then return 0 end
		return redis.call('INCR', counter)`
	keys := []string{key, "fence:" + key}
	fence, err = rdb.Eval(ctx, script, keys, token, ttl.Milliseconds()).Int64()
	return fence, fence > 0, err
}

// Read returns the value that Write last stored at key, or "" if there is
// none. The storage is a separate Redis that knows nothing about the lock.
//
//   - From then on, Write rejects tokens lower than fence, so that a previous
//     holder cannot change the value that this one has read.
//   - That also holds if the client pauses inside Read.
//   - If the storage fails, Read returns the error.
func Read(ctx context.Context, storage *redis.Client, key string,
	fence int64) (value string, err error) {
	const script = `
		local key, fence = KEYS[1], tonumber(ARGV[1])
		local highest = tonumber(redis.call('HGET', key, 'fence') or 0)
		if fence > highest then redis.call('HSET', key, 'fence', fence) end
		return redis.call('HGET', key, 'value') or ''`
	return storage.Eval(ctx, script, []string{key}, fence).Text()
}

// Write stores value at key. A holder may write more than once.
//
//   - If Read or Write has seen a higher fencing token for this key, it returns
//     false and changes nothing, even if the client pauses inside Write.
//   - If the storage fails, Write returns the error.
func Write(ctx context.Context, storage *redis.Client, key, value string,
	fence int64) (accepted bool, err error) {
	const script = `
		local key, fence, value = KEYS[1], tonumber(ARGV[1]), ARGV[2]
		local highest = tonumber(redis.call('HGET', key, 'fence') or 0)
		if fence < highest then return 0 end
		redis.call('HSET', key, 'fence', fence, 'value', value)
		return 1`
	return storage.Eval(ctx, script, []string{key}, fence, value).Bool()
}
