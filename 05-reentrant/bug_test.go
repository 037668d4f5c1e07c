// To test for a deadlock without hanging, give the wait a timeout and run it in virtual time.
// The helpers are in lock_test.go.

package reentrant_test

import (
	"context"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	watchdog "example.com/redislock/04-watchdog"
	reentrant "example.com/redislock/05-reentrant"
)

// The bug: a nested call waits for its own caller, whose watchdog keeps renewing the lease.
func TestBug_NestedCallIsBlockedByItsCaller(t *testing.T) {
	simulate(t, func(t *testing.T, _ *miniredis.Miniredis, rdb *redis.Client) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		err := watchdog.Do(ctx, rdb, name, ttl, func(ctx context.Context) error {
			return watchdog.Do(ctx, rdb, name, ttl, mustNotRun(t))
		})
		assert.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

// The fix: the same nested call, but the context identifies the owner, which may reenter.
func TestFix_NestedCallReentersAsSameOwner(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		err := reentrant.Do(ctx, rdb, name, ttl, func(ctx context.Context) error {
			err := reentrant.Do(ctx, rdb, name, ttl, func(context.Context) error { return nil })
			assert.True(t, server.Exists(key), "the outer call still holds the lock")
			return err
		})
		assert.NoError(t, err)
		assert.False(t, server.Exists(key))
	})
}
