package choosing

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"
)

var errSoldOut = errors.New("sold out")

// sellOptimistically decrements the stock, retrying if it changes between the read and the write.
func sellOptimistically(ctx context.Context, rdb redis.UniversalClient, item string) error {
	attempt := func(tx *redis.Tx) error {
		stock, err := tx.Get(ctx, item).Int()
		if err != nil {
			return err
		}
		if stock < 1 {
			return errSoldOut
		}
		_, err = tx.TxPipelined(ctx, func(pipe redis.Pipeliner) error {
			return pipe.Set(ctx, item, stock-1, 0).Err()
		})
		return err
	}
	for ctx.Err() == nil {
		if err := rdb.Watch(ctx, attempt, item); !errors.Is(err, redis.TxFailedErr) {
			return err
		}
	}
	return ctx.Err()
}
