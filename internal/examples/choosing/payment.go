package choosing

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// providerFunc asks a payment provider to charge at most once per idempotency key.
type providerFunc func(ctx context.Context, idempotencyKey string) error

// charge collects a payment. Retries and concurrent calls are safe, because they all send id as
// the idempotency key.
func charge(ctx context.Context, rdb redis.Cmdable, id string, provider providerFunc) error {
	if _, err := transition(ctx, rdb, id, "new", "paying"); err != nil {
		return err
	}
	state, err := rdb.Get(ctx, id).Result()
	if err != nil {
		return err
	}
	if state != "paying" {
		return nil // already settled
	}
	if err := provider(ctx, id); err != nil {
		return err // stays "paying" until a retry succeeds
	}
	// The card is charged, so record that even if the caller has cancelled.
	recordCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancel()
	_, err = transition(recordCtx, rdb, id, "paying", "paid")
	return err
}
