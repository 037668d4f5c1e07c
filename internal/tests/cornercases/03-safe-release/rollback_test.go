package saferelease_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// With Redis down, TryLock returns after one request timeout. Any rollback runs in the background.
func TestTryLockDoesNotWaitForRollback(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Crash()
		_, err := saferelease.New(w.AddClient("A", node).Redis()).TryLock(ctx, "order:1", ttl)
		require.Error(w, err)
		require.Equal(w, 2*time.Second, w.Now())
	})
}

// The rollback runs on a goroutine where the caller cannot recover. A hook that panics there must
// not crash the process.
// Covers C6 in docs/faults.md.
func TestPanicDuringRollbackIsContained(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		a := w.AddClient("A", w.AddNode("Redis"))
		panicked := false
		a.Redis().AddHook(sim.OnRequest(resp.Releases, func() {
			panicked = true
			panic("faulty hook")
		}))
		a.LoseReply(resp.Acquires, always)
		_, err := saferelease.New(a.Redis()).TryLock(ctx, "order:1", time.Minute)
		require.Error(w, err)
		w.AdvanceTo(10 * time.Second)
		require.True(w, panicked)
	})
}
