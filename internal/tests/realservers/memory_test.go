package realservers_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/redistest"
)

// A volatile-* policy evicts the lock when memory is full. The next renewal detects the loss.
func TestEvictedLockIsLost(t *testing.T) {
	server := redistest.Start(t, "--maxmemory-policy", "volatile-ttl")
	admin := server.Client(t)
	locker := watchdog.New(admin, watchdog.WithRenewEvery(100*time.Millisecond),
		watchdog.WithRequestTimeout(requestTimeout))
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

// A real Redis that is out of memory rejects new and nested acquisitions. Renewals and releases
// still work, although an inner release rewrites the value.
func TestReentrantReleaseWorksWithoutMemory(t *testing.T) {
	server := redistest.Start(t)
	rdb := server.Client(t)
	ownerCtx := reentrant.WithOwner(ctx)
	locker := newReentrant(rdb)
	var held []*reentrant.Lock
	for range 3 {
		lock, err := locker.TryLock(ownerCtx, "order:1", ttl)
		require.NoError(t, err)
		held = append(held, lock)
	}
	require.NoError(t, rdb.ConfigSet(ctx, "maxmemory", "1").Err())
	value := rdb.Get(ctx, lockKey).Val()
	_, nestedErr := locker.TryLock(ownerCtx, "order:1", ttl)
	_, newErr := locker.TryLock(ctx, "order:2", ttl)
	for _, err := range []error{nestedErr, newErr} {
		require.ErrorContains(t, err, "OOM")
		require.NotErrorIs(t, err, reentrant.ErrNotAcquired)
	}
	require.Equal(t, value, rdb.Get(ctx, lockKey).Val())
	outer := held[0]
	require.NoError(t, outer.Extend(ctx, ttl))

	for _, inner := range slices.Backward(held[1:]) {
		require.NoError(t, inner.Unlock(ctx))
		require.ErrorIs(t, inner.Unlock(ctx), reentrant.ErrNotHeld)
		value = strings.TrimSuffix(value, ","+inner.Token())
		require.Equal(t, value, rdb.Get(ctx, lockKey).Val())
		remaining := rdb.PTTL(ctx, lockKey).Val()
		require.Positive(t, remaining)
		require.LessOrEqual(t, remaining, ttl)
		require.NoError(t, outer.Context().Err())
	}
	require.NoError(t, outer.Unlock(ctx))
	require.ErrorIs(t, outer.Unlock(ctx), reentrant.ErrNotHeld)
	require.Zero(t, rdb.Exists(ctx, lockKey).Val())
}

func TestReentrantReleaseWorksWithoutMemoryOrATTL(t *testing.T) {
	rdb := redistest.Start(t).Client(t)
	ownerCtx := reentrant.WithOwner(ctx)
	locker := newReentrant(rdb)
	outer, err := locker.TryLock(ownerCtx, "order:1", time.Hour)
	require.NoError(t, err)
	inner, err := locker.TryLock(ownerCtx, "order:1", time.Hour)
	require.NoError(t, err)
	require.NoError(t, rdb.Persist(ctx, lockKey).Err())
	require.NoError(t, rdb.ConfigSet(ctx, "maxmemory", "1").Err())

	require.NoError(t, inner.Unlock(ctx))
	require.NoError(t, outer.Unlock(ctx))
	require.Zero(t, rdb.Exists(ctx, lockKey).Val())
}
