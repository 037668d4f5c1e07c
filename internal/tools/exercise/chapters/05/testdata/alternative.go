// A correct solution that stores the owner and the tokens in one set.

package alternative

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

func Acquire(ctx context.Context, rdb redis.UniversalClient, key, owner, token string,
	ttl time.Duration) (time.Time, bool, error) {
	deadline := validUntil(time.Now(), ttl)
	acquired, err := rdb.Eval(ctx, `
		local left = redis.call('pttl', KEYS[1])
		if left ~= -2 and redis.call('sismember', KEYS[1], ARGV[1]) == 0 then return 0 end
		redis.call('sadd', KEYS[1], ARGV[1], ARGV[2])
		return redis.call('pexpire', KEYS[1], math.max(left, tonumber(ARGV[3])))`,
		[]string{key}, "owner:"+owner, token, ttl.Milliseconds()).Bool()
	if time.Now().After(deadline) {
		return deadline, false, errLateReply
	}
	return deadline, acquired, err
}

func Release(ctx context.Context, rdb redis.UniversalClient, key, token string) (bool, error) {
	return rdb.Eval(ctx, `
		if redis.call('srem', KEYS[1], ARGV[1]) == 0 then return 0 end
		if redis.call('scard', KEYS[1]) == 1 then redis.call('del', KEYS[1]) end
		return 1`, []string{key}, token).Bool()
}

func Renew(ctx context.Context, rdb redis.UniversalClient, key, token string,
	ttl time.Duration) (bool, error) {
	return rdb.Eval(ctx, `
		if redis.call('sismember', KEYS[1], ARGV[1]) == 0 then return 0 end
		redis.call('pexpire', KEYS[1], ARGV[2], 'gt')
		return 1`, []string{key}, token, ttl.Milliseconds()).Bool()
}
