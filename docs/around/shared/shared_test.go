package shared

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

var ctx = context.Background()

// withTwoClients runs test in virtual time, with two clients of one Redis.
func withTwoClients(t *testing.T, test func(w *sim.World, node *sim.Node, a, b *sim.Client)) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		test(w, node, w.AddClient("A", node), w.AddClient("B", node))
	})
}

// onTenServers runs handler on ten clients concurrently. All must finish within a virtual minute.
func onTenServers(t *testing.T, w *sim.World, node *sim.Node, handler func(*sim.Client)) {
	t.Helper()
	var finished atomic.Int32
	for i := range 10 {
		c := w.AddClient(fmt.Sprintf("server %d", i+1), node)
		c.Enqueue(func() {
			handler(c)
			finished.Add(1)
		})
	}
	w.AdvanceTo(time.Minute)
	require.EqualValues(t, 10, finished.Load())
}
