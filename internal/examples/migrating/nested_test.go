package migrating

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	lock "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

// Locks on different keys do not exclude each other, so a rolling deployment needs a transitional
// version that holds both.
func TestReplaceAnotherLock(t *testing.T) {
	oldOnly := []string{"old"}
	both := []string{"old", "new"}
	newOnly := []string{"new"}
	tests := []struct {
		name        string
		pods        [][]string // the locks that each pod acquires
		wantOverlap bool
	}{
		{name: "old and new", pods: [][]string{oldOnly, newOnly}, wantOverlap: true},
		{name: "old and transitional", pods: [][]string{oldOnly, both}},
		{name: "both transitional", pods: [][]string{both, both}},
		{name: "transitional and new", pods: [][]string{both, newOnly}},
		{name: "new and transitional", pods: [][]string{newOnly, both}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var holders, completed atomic.Int32
			var overlap atomic.Bool
			work := func() {
				if holders.Add(1) > 1 {
					overlap.Store(true)
				}
				time.Sleep(5 * time.Second)
				holders.Add(-1)
				completed.Add(1)
			}
			timeline.Run(t, func(w *sim.World) {
				node := w.AddNode("Redis")
				for i, names := range tt.pods {
					pod := w.AddClient(fmt.Sprintf("pod %d", i+1), node)
					w.AdvanceTo(time.Duration(i) * time.Second)
					pod.Enqueue(func() {
						locker := lock.New(pod.Redis())
						assert.NoError(w, withLocks(context.Background(), locker, names, work))
					})
				}
				w.AdvanceTo(time.Minute)
			})
			require.Equal(t, tt.wantOverlap, overlap.Load())
			require.EqualValues(t, 2, completed.Load())
		})
	}
}

// withLocks acquires the named locks in order and calls work.
func withLocks(ctx context.Context, locker *lock.Locker, names []string, work func()) error {
	if len(names) == 0 {
		work()
		return nil
	}
	return locker.Do(ctx, names[0], time.Minute, func(ctx context.Context) error {
		return withLocks(ctx, locker, names[1:], work)
	})
}

func TestMain(m *testing.M) { testenv.Main(m) }
