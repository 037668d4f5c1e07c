package watchdog

import (
	"context"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
)

// The contract checks the other defaults in docs/production.md.
func TestDocumentedDefaults(t *testing.T) {
	opts := defaultOptions()
	assert.Equal(t, 10*time.Millisecond, opts.minBackoff)
	assert.Equal(t, 500*time.Millisecond, opts.maxBackoff)
	assert.Equal(t, 5*time.Second, opts.patience)
	assert.Equal(t, unlimited, opts.maxWait)
	assert.Equal(t, unlimited, opts.maxHold)
	assert.Equal(t, 500*time.Millisecond, opts.renewTimeout(2*time.Second), "a quarter of the TTL")
}

func TestRenewalDelay(t *testing.T) {
	valid := newValidity(time.Now(), 30*time.Second)
	tests := map[string]struct {
		now            time.Time
		interval, want time.Duration
	}{
		"on schedule":    {valid.start.Add(time.Second), 10 * time.Second, 9 * time.Second},
		"overdue":        {valid.deadline().Add(-6 * time.Second), 10 * time.Second, 2 * time.Second},
		"short interval": {valid.start.Add(2 * time.Second), time.Second, time.Second},
		"last moment":    {valid.deadline().Add(-time.Millisecond), time.Second, minRetryDelay},
	}
	for name, tt := range tests {
		assert.Equal(t, tt.want, renewalDelay(tt.now, valid, tt.interval), name)
	}
}

// The watchdog exits when the lock is lost, and Do reports a loss that no timer has seen yet.
// Covers W1 in docs/faults.md.
func TestLossStopsWatchdogAndFailsDo(t *testing.T) {
	server := miniredis.RunT(t)
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	defer rdb.Close()
	locker := New(rdb, WithRequestTimeout(10*time.Second))

	err := locker.Do(t.Context(), "deleted", time.Minute, func(ctx context.Context) error {
		server.Del("lock:deleted")
		lock := FromContext(ctx)
		assert.ErrorIs(t, lock.Extend(ctx, time.Minute), ErrExpired)
		<-lock.renewDone
		return nil
	})
	assert.ErrorIs(t, err, ErrLockLost)

	err = locker.Do(t.Context(), "paused", time.Minute, func(ctx context.Context) error {
		simulatePause(FromContext(ctx).ctx)
		return nil
	})
	assert.ErrorIs(t, err, ErrLockLost)
}
