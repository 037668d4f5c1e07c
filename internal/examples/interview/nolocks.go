package interview

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// reserve holds a seat for ten minutes. The value is the buyer's ID rather than a random token, so
// any server can complete the order, even after a restart. After a lost reply, it returns false
// although buyer has the seat.
func reserve(ctx context.Context, rdb redis.UniversalClient, seat, buyer string) (bool, error) {
	return rdb.SetNX(ctx, seat, buyer, 10*time.Minute).Result()
}

// sell makes the buyer's reservation permanent, or reports false if it has expired. Authorize the
// payment before the call, and capture it afterwards.
func sell(ctx context.Context, rdb redis.UniversalClient, seat, buyer string) (bool, error) {
	return rdb.Eval(ctx, `
		if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
		redis.call('PERSIST', KEYS[1])
		return 1`, []string{seat}, buyer).Bool()
}
