package renewal

import (
	"context"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore"
)

func TestDocumentedDefaults(t *testing.T) {
	opts := DefaultOptions()
	assert.Equal(t, 10*time.Millisecond, opts.MinBackoff)
	assert.Equal(t, 500*time.Millisecond, opts.MaxBackoff)
	assert.Equal(t, 5*time.Second, opts.Patience)
	assert.Equal(t, lockcore.Unlimited, opts.MaxWait)
	assert.Equal(t, lockcore.Unlimited, opts.maxHold())
	assert.Equal(t, 500*time.Millisecond, opts.renewTimeout(2*time.Second), "a quarter of the TTL")
}

func TestRenewalDelay(t *testing.T) {
	valid := newValidity(time.Now(), 30*time.Second)
	tests := map[string]struct {
		now            time.Time
		interval, want time.Duration
	}{
		"on schedule":    {valid.Start.Add(time.Second), 10 * time.Second, 9 * time.Second},
		"overdue":        {valid.Deadline().Add(-6 * time.Second), 10 * time.Second, 2 * time.Second},
		"short interval": {valid.Start.Add(2 * time.Second), time.Second, time.Second},
		"last moment":    {valid.Deadline().Add(-time.Millisecond), time.Second, minRetryDelay},
	}
	for name, tt := range tests {
		assert.Equal(t, tt.want, renewalDelay(tt.now, valid, tt.interval), name)
	}
}

// The watchdog stops when the lock is lost, and Do reports a loss that no timer has seen yet.
func TestLossStopsWatchdogAndFailsDo(t *testing.T) {
	server := miniredis.RunT(t)
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	defer rdb.Close()
	opts := DefaultOptions()
	opts.RequestTimeout = 10 * time.Second
	acquire := func(name string) *Hold {
		call := opts.NewTryLockCall(name, time.Minute)
		lease := lockcore.NewServer(rdb).NewLeaseWithToken(call, "token")
		require.NoError(t, lease.Acquire(t.Context()))
		h := &Hold{}
		h.Begin(t.Context(), call, &opts, lease)
		return h
	}

	deleted := acquire("deleted")
	err := deleted.Run(t.Context(), func(ctx context.Context) error {
		server.Del(opts.RedisKey("deleted"))
		assert.ErrorIs(t, deleted.Extend(ctx, time.Minute), lockcore.ErrExpired)
		assert.False(t, deleted.timer.Stop(), "a renewal is still scheduled")
		return nil
	})
	assert.ErrorIs(t, err, lockcore.ErrLockLost)

	paused := acquire("paused")
	err = paused.Run(t.Context(), func(context.Context) error {
		simulatePause(paused.ctx)
		return nil
	})
	assert.ErrorIs(t, err, lockcore.ErrLockLost)
}
