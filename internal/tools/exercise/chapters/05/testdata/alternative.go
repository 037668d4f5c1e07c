// A correct solution that stores the owner and the tokens in one set.

package exercise

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

func Acquire(ctx context.Context, rdb *redis.Client, key, owner, token string,
	ttl time.Duration) (bool, error) {
	return rdb.Eval(ctx, `
		local left = redis.call('pttl', KEYS[1])
		if left ~= -2 and redis.call('sismember', KEYS[1], ARGV[1]) == 0 then return 0 end
		redis.call('sadd', KEYS[1], ARGV[1], ARGV[2])
		return redis.call('pexpire', KEYS[1], math.max(left, tonumber(ARGV[3])))`,
		[]string{key}, "owner:"+owner, token, ttl.Milliseconds()).Bool()
}

func Release(ctx context.Context, rdb *redis.Client, key, owner, token string) (bool, error) {
	return rdb.Eval(ctx, `
		if redis.call('srem', KEYS[1], ARGV[1]) == 0 then return 0 end
		if redis.call('scard', KEYS[1]) == 1 then redis.call('del', KEYS[1]) end
		return 1`, []string{key}, token).Bool()
}
