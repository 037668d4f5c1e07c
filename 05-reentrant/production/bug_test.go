// To test for a deadlock without hanging, call TryLock where the real code would block in Lock.
// The helpers are in lock_test.go.

package reentrant_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	reentrant "example.com/redislock/05-reentrant/production"
)

// The bug: a nested call finds the lock busy. Lock would wait for its own caller forever, because
// the watchdog keeps renewing the outer lease.
func TestBug_NestedCallIsBlockedByItsCaller(t *testing.T) {
	_, client := startRedis(t)
	locker := watchdog.New(client, watchdog.WithRequestTimeout(ttl/2))

	err := locker.Do(t.Context(), name, ttl, func(ctx context.Context) error {
		_, err := locker.TryLock(ctx, name, ttl)
		assert.ErrorIs(t, err, watchdog.ErrNotAcquired)
		return nil
	})
	assert.NoError(t, err)
}

// The fix: the same nested call, but the context identifies the owner, which may re-enter.
func TestFix_NestedCallReentersAsSameOwner(t *testing.T) {
	server, client := startRedis(t)
	locker := newLocker(client)

	err := locker.Do(reentrant.WithOwner(t.Context()), name, ttl, func(ctx context.Context) error {
		inner, err := locker.TryLock(ctx, name, ttl)
		require.NoError(t, err)
		require.NoError(t, inner.Unlock(ctx))
		assert.True(t, server.Exists(key), "the outer call still holds the lock")
		return nil
	})
	assert.NoError(t, err)
	assert.False(t, server.Exists(key))
}
