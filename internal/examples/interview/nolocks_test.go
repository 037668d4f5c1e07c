package interview

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

// Three pods with skewed clocks start the same job at 0, 100 and 200 ms. A lock prevents
// overlapping runs, but only a record of the run prevents repeated ones.
func TestNightlyJob(t *testing.T) {
	locked := func(ctx context.Context, rdb redis.UniversalClient, _ string, job func()) {
		if held, err := saferelease.New(rdb).TryLock(ctx, "report", 30*time.Second); err == nil {
			job()
			assert.NoError(t, held.Unlock(ctx))
		}
	}
	recorded := func(ctx context.Context, rdb redis.UniversalClient, pod string, job func()) {
		if rdb.SetNX(ctx, "report:2026-12-18", pod, 48*time.Hour).Val() {
			job()
		}
	}
	const short, long = 50 * time.Millisecond, 300 * time.Millisecond
	tests := []struct {
		name     string
		guard    func(ctx context.Context, rdb redis.UniversalClient, pod string, job func())
		jobTime  time.Duration
		wantRuns int32
	}{
		{name: "lock, job of 300 ms", guard: locked, jobTime: long, wantRuns: 1},
		{name: "lock, job of 50 ms", guard: locked, jobTime: short, wantRuns: 3},
		{name: "record, job of 50 ms", guard: recorded, jobTime: short, wantRuns: 1},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var runs atomic.Int32
			timeline.Show(t, func(w *sim.World) {
				n := w.AddNode("Redis")
				for i, pod := range []string{"pod 1", "pod 2", "pod 3"} {
					p := w.AddClient(pod, n)
					w.AdvanceTo(time.Duration(i) * 100 * time.Millisecond)
					p.Enqueue(func() {
						tt.guard(context.Background(), p.Redis(), pod, func() {
							runs.Add(1)
							time.Sleep(tt.jobTime) // virtual
						})
					})
				}
				w.AdvanceTo(time.Second)
			})
			require.Equal(t, tt.wantRuns, runs.Load())
		})
	}
}

// A buyer has ten minutes to pay. After that, another buyer can reserve the seat.
func TestSeatIsReservedAndNotLocked(t *testing.T) {
	ctx := t.Context()
	server, rdb := connect(t)
	type operation func(context.Context, redis.UniversalClient, string, string) (bool, error)
	try := func(do operation, buyer string) bool {
		t.Helper()
		ok, err := do(ctx, rdb, "seat:12A", buyer)
		require.NoError(t, err)
		return ok
	}

	require.True(t, try(reserve, "A"))
	server.FastForward(9 * time.Minute)
	require.False(t, try(reserve, "B"), "A's reservation has a minute left")
	server.FastForward(time.Minute)
	require.True(t, try(reserve, "B"))
	require.False(t, try(sell, "A"), "A paid too late")
	require.True(t, try(sell, "B"))
	server.FastForward(24 * time.Hour)
	require.False(t, try(reserve, "A"), "a sale does not expire")
}

func TestReservationOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		ctx, rdb := context.Background(), trial.Client.Redis()
		reserved, err := reserve(ctx, rdb, "seat:12A", "A")
		assert.NoError(trial, err)
		assert.Equal(trial, trial.LostReply != "SET", reserved, "false after a lost reply")

		sold, err := sell(ctx, rdb, "seat:12A", "A")
		assert.NoError(trial, err)
		assert.True(trial, sold)
		assert.Equal(trial, "A", trial.Node.Value("seat:12A"))
		assert.Equal(trial, sim.Forever, trial.Node.TTL("seat:12A"))
	})
}
