package spotthebug

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/redis/go-redis/v9"
)

// acquirePermit admits up to n holders at a time. Each calls releasePermit when it is done.
func acquirePermit(ctx context.Context, rdb *redis.Client, pool string, n int64) (bool, error) {
	holders, err := rdb.Incr(ctx, pool).Result()
	if err != nil {
		return false, err
	}
	if holders <= n {
		return true, nil
	}
	return false, releasePermit(ctx, rdb, pool)
}

func releasePermit(ctx context.Context, rdb *redis.Client, pool string) error {
	return rdb.Decr(ctx, pool).Err()
}

// acquireSlot acquires one of n slots. Each slot is an ordinary lock with a token and a TTL.
func acquireSlot(ctx context.Context, rdb *redis.Client, pool string, n int,
	token string) (string, error) {
	first := rand.IntN(n) // A random start spreads the contention.
	for i := range n {
		slot := slotKey(pool, (first+i)%n)
		ok, err := setNX(ctx, rdb, slot, token)
		if err != nil {
			rollBack(ctx, rdb, slot, token) // The SET may have been executed.
			return "", err
		}
		if ok {
			return slot, nil
		}
	}
	return "", errBusy
}

// acquireAllSlots acquires all n slots or none.
func acquireAllSlots(ctx context.Context, rdb *redis.Client, pool string, n int,
	token string) error {
	for i := range n {
		ok, err := setNX(ctx, rdb, slotKey(pool, i), token)
		if ok {
			continue
		}
		for ; i >= 0; i-- { // Include slot i, whose SET may have been executed.
			rollBack(ctx, rdb, slotKey(pool, i), token)
		}
		if err == nil {
			err = errBusy
		}
		return err
	}
	return nil
}

func slotKey(pool string, i int) string { return fmt.Sprintf("%s:%d", pool, i) }
