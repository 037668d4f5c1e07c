// These tests use no internal package, so that they can be copied into an application.

package lifting

import (
	"context"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	lock "example.com/redislock/04-watchdog/production"
)

// newTestLocker returns a Locker that renews often, and so notices a loss quickly.
func newTestLocker(t *testing.T) (*lock.Locker, *miniredis.Miniredis) {
	server := miniredis.RunT(t)
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	t.Cleanup(func() { _ = rdb.Close() })
	return lock.New(rdb, lock.WithRenewEvery(10*time.Millisecond)), server
}

func TestOrderIsLockedDuringWork(t *testing.T) {
	locker, server := newTestLocker(t)
	var rivalErr error
	finished, err := withOrderLock(t.Context(), locker, func(ctx context.Context) error {
		_, rivalErr = locker.TryLock(ctx, "order:1", time.Minute)
		return nil
	})
	require.NoError(t, err)
	require.True(t, finished)
	require.ErrorIs(t, rivalErr, lock.ErrNotAcquired)
	require.False(t, server.Exists("lock:order:1"))
}

func TestOrderStopsWhenLockIsLost(t *testing.T) {
	locker, server := newTestLocker(t)
	finished, err := withOrderLock(t.Context(), locker, func(ctx context.Context) error {
		server.Del("lock:order:1") // as an eviction or a failover would
		select {
		case <-ctx.Done():
		case <-time.After(10 * time.Second):
			t.Error("the work was not cancelled")
		}
		return ctx.Err()
	})
	require.ErrorIs(t, err, lock.ErrLockLost)
	require.ErrorIs(t, err, errOverlap)
	require.False(t, finished)
}

func TestOrderIsSkippedWhenRedisFails(t *testing.T) {
	locker, server := newTestLocker(t)
	server.SetError("ERR injected")
	finished, err := withOrderLock(t.Context(), locker, func(context.Context) error {
		t.Error("the work ran without the lock")
		return nil
	})
	require.ErrorContains(t, err, "injected")
	require.False(t, finished)
}
