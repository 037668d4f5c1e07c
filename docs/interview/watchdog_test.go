package interview

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
)

// withLock runs 95 s of work under a 30 s TTL, in virtual time. Each case's fault function runs at
// 12 s, after the first renewal. Without a successful renewal, the work must stop after validity,
// which is the TTL minus a safety margin.
func TestMinimalWatchdog(t *testing.T) {
	const work = 95 * time.Second
	const firstRenewal, secondRenewal = 10 * time.Second, 20 * time.Second
	tests := []struct {
		name      string
		fault     func(*sim.World, *sim.Node)
		wantStop  time.Duration
		wantErr   error
		wantValue string // the key's value afterwards
	}{
		{
			name:     "work outlives the TTL",
			fault:    func(*sim.World, *sim.Node) {},
			wantStop: work,
		},
		{
			name: "one renewal fails",
			fault: func(w *sim.World, node *sim.Node) {
				node.FailCommands("ERR unavailable")
				w.AdvanceTo(25 * time.Second)
				node.Recover()
			},
			wantStop: work,
		},
		{
			name:     "Redis hangs",
			fault:    func(_ *sim.World, node *sim.Node) { node.Hang() },
			wantStop: firstRenewal + validity,
			wantErr:  errLockLost,
		},
		{
			name:     "key is deleted",
			fault:    func(_ *sim.World, node *sim.Node) { node.Delete(key) },
			wantStop: secondRenewal,
			wantErr:  errLockLost,
		},
		{
			name:      "another client holds the key",
			fault:     func(_ *sim.World, node *sim.Node) { node.Set(key, "B", time.Hour) },
			wantValue: "B",
			wantStop:  secondRenewal,
			wantErr:   errLockLost,
		},
		{
			name: "key is deleted after the last renewal",
			fault: func(w *sim.World, node *sim.Node) {
				w.AdvanceTo(92 * time.Second)
				node.Delete(key)
			},
			wantStop: work,
			wantErr:  errLockLost,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				node := w.AddNode("Redis")
				a := w.AddClient("A", node)
				rdb := a.Redis().(*redis.Client)
				job := func(ctx context.Context) error {
					select {
					case <-time.After(work):
					case <-ctx.Done():
					}
					assert.Equal(t, tt.wantStop, w.Now())
					return nil
				}
				result := make(chan error, 1)
				a.Enqueue(func() { result <- withLock(context.Background(), rdb, key, job) })
				w.AdvanceTo(12 * time.Second)
				tt.fault(w, node)
				w.AdvanceTo(work + time.Second)
				assert.ErrorIs(t, <-result, tt.wantErr)
				assert.Equal(t, tt.wantValue, node.Value(key))
			})
		})
	}
}

func TestMinimalWatchdogSkipsWorkWhenBusy(t *testing.T) {
	server, rdb := connect(t)
	require.NoError(t, server.Set(key, "B"))

	err := withLock(t.Context(), rdb, key, func(context.Context) error {
		t.Error("the work ran without the lock")
		return nil
	})
	assert.ErrorIs(t, err, redis.Nil, "go-redis's error for a refused SET NX")
}

func TestMinimalWatchdogReleasesAfterCancelAndPanic(t *testing.T) {
	server, rdb := connect(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	assert.Panics(t, func() {
		_ = withLock(ctx, rdb, key, func(context.Context) error {
			cancel()
			panic("bug in the work")
		})
	})
	assert.False(t, server.Exists(key))
}
