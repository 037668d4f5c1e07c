package saferelease_test

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// Of twenty concurrent Unlock calls, one sends the release and the others wait for its result.
func TestConcurrentUnlocksSendOneCommand(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		lock, err := saferelease.New(w.AddClient("A", node).Redis()).TryLock(ctx, "order:1", ttl)
		require.NoError(w, err)

		node.Hang() // so that all twenty calls overlap
		var wg sync.WaitGroup
		for range 20 {
			wg.Go(func() { _ = lock.Unlock(ctx) })
		}
		w.AdvanceTo(time.Second)
		node.Resume()
		wg.Wait()
		require.Len(w, w.History().CommandTimes(), 2, "one TryLock and one Unlock")
	})
}
