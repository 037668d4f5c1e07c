package realservers_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/redistest"
)

// A volatile-* policy evicts the lock when memory is full. The next renewal detects the loss.
func TestEvictedLockIsLost(t *testing.T) {
	server := redistest.Start(t, "--maxmemory-policy", "volatile-ttl")
	admin := server.Client(t)
	locker := watchdog.New(admin, watchdog.WithRenewEvery(100*time.Millisecond))
	lock, err := locker.TryLock(ctx, "order:1", time.Minute)
	require.NoError(t, err)
	require.NoError(t, admin.ConfigSet(ctx, "maxmemory", "1").Err()) // memory is now full
	select {
	case <-lock.Context().Done():
	case <-time.After(waitTimeout):
	}
	require.ErrorIs(t, context.Cause(lock.Context()), watchdog.ErrLockLost)
	require.ErrorIs(t, context.Cause(lock.Context()), watchdog.ErrExpired)
	require.Contains(t, admin.Info(ctx, "stats").Val(), "evicted_keys:1\r\n")
	require.ErrorIs(t, lock.Unlock(ctx), watchdog.ErrExpired)
}
