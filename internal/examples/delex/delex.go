// Package delex releases a lock with DELEX instead of a Lua script, as shown in
// docs/lifting-production.md.
package delex

import (
	"context"
	"errors"
	"fmt"

	"github.com/redis/go-redis/v9"
)

var errNotHeld = errors.New("lock not held")

// release atomically deletes the key if it holds token.
func release(ctx context.Context, rdb redis.UniversalClient, key, token string) error {
	deleted, err := rdb.Do(ctx, "DELEX", key, "IFEQ", token).Int()
	switch {
	case err != nil:
		return fmt.Errorf("unlock, outcome unknown: %w", err)
	case deleted == 0:
		return errNotHeld // expired, held by another client, or deleted before a lost reply
	}
	return nil
}
