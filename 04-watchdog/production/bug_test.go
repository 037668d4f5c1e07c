// To simulate slow work, miniredis's FastForward advances the server's clock in steps shorter than
// the TTL. The helpers are in lock_test.go.

package watchdog_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	watchdog "example.com/redislock/04-watchdog/production"
)

// The bug: A works for 45 seconds under a 30-second TTL, and B acquires the lock meanwhile.
func TestBug_LeaseExpiresDuringSlowWork(t *testing.T) {
	server, client := startRedis(t)
	a, b := saferelease.New(client), saferelease.New(client)

	err := a.Do(t.Context(), name, ttl, func(ctx context.Context) error {
		for range 3 {
			server.FastForward(15 * time.Second)
		}
		_, err := b.TryLock(t.Context(), name, ttl)
		assert.NoError(t, err, "B enters while A is in the critical section")
		assert.NoError(t, ctx.Err(), "A is not notified")
		return nil
	})
	assert.ErrorIs(t, err, saferelease.ErrStolen, "A finds out after the work is done")
}

// The fix: the same work, but the watchdog renews the lease. It runs on the real clock, so the
// test shortens its interval and waits for a renewal after each step.
func TestFix_WatchdogRenewsLeaseDuringSlowWork(t *testing.T) {
	server, client := startRedis(t)
	a, b := newLocker(client, watchdog.WithRenewEvery(tick)), newLocker(client)

	err := a.Do(t.Context(), name, ttl, func(context.Context) error {
		for range 3 {
			server.FastForward(15 * time.Second)
			require.Eventually(t, func() bool { return server.TTL(key) == ttl }, waitFor, tick)
		}
		_, err := b.TryLock(t.Context(), name, ttl)
		assert.ErrorIs(t, err, watchdog.ErrNotAcquired, "B is excluded")
		return nil
	})
	assert.NoError(t, err)
}
