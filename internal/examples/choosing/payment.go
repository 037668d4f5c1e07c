package choosing

import (
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

// providerFunc asks a payment provider to charge at most once per idempotency key.
type providerFunc func(ctx context.Context, idempotencyKey string) error

// charge collects a payment, and returns nil only if the card has been charged. Retries and
// concurrent calls are safe, because they all send id as the idempotency key.
func charge(ctx context.Context, rdb redis.Scripter, id string, provider providerFunc) error {
	// A script runs on the primary, whereas a GET may be served by a stale replica or cache.
	const script = `-- begin
if redis.call('GET', KEYS[1]) == 'new' then redis.call('SET', KEYS[1], 'paying') end
return redis.call('GET', KEYS[1]) or 'missing'`
	state, err := rdb.Eval(ctx, script, []string{id}).Text()
	if err != nil {
		return err
	}
	if state == "paid" {
		return nil
	}
	if state != "paying" {
		return fmt.Errorf("payment %q is %s", id, state)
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
