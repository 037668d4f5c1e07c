package interview

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
)

// startNodes starts n simulated nodes and connects one process to all of them.
func startNodes(w *sim.World, n int) (clients []*redis.Client) {
	for i := range n {
		w.AddNode(fmt.Sprint("N", i+1))
	}
	process := w.AddClient("A", w.Nodes()[0])
	for _, node := range w.Nodes() {
		rdb := process.Connect(node, func(o *redis.Options) { o.ContextTimeoutEnabled = true })
		clients = append(clients, rdb.(*redis.Client))
	}
	return clients
}

func TestMinimalRedlock(t *testing.T) {
	hang := (*sim.Node).Hang
	heldByB := func(node *sim.Node) { node.Set(key, "B", ttl) }
	tests := []struct {
		name          string
		nodes, faulty int
		fault         func(*sim.Node)
		ttl           time.Duration
		wantErr       error
	}{
		{name: "all healthy", nodes: 5, ttl: ttl},
		{name: "minority hangs", nodes: 5, faulty: 2, fault: hang, ttl: ttl},
		{name: "minority busy", nodes: 5, faulty: 2, fault: heldByB, ttl: ttl},
		{name: "majority hangs", nodes: 5, faulty: 3, fault: hang, ttl: ttl, wantErr: errNoQuorum},
		{
			name:  "majority busy",
			nodes: 5, faulty: 3, fault: heldByB, ttl: ttl, wantErr: errNoQuorum,
		},
		{
			name:  "half is not a majority",
			nodes: 4, faulty: 2, fault: heldByB, ttl: ttl, wantErr: errNoQuorum,
		},
		{
			name:  "validity used up",
			nodes: 5, faulty: 1, fault: hang, ttl: 40 * time.Millisecond, wantErr: errNoQuorum,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				ctx, clients := context.Background(), startNodes(w, tt.nodes)
				for _, node := range w.Nodes()[:tt.faulty] {
					tt.fault(node)
				}

				start := time.Now()
				token, deadline, err := lockQuorum(ctx, clients, key, tt.ttl)
				assert.ErrorIs(t, err, tt.wantErr)
				assert.LessOrEqual(t, time.Since(start), 100*time.Millisecond)
				if err == nil {
					assert.Equal(t, validity, deadline.Sub(start))
					_, _, err = lockQuorum(ctx, clients, key, tt.ttl)
					assert.ErrorIs(t, err, errNoQuorum, "a second client is excluded")
					assert.True(t, unlockQuorum(ctx, clients, key, token))
				}
				for _, node := range w.Nodes()[tt.faulty:] {
					assert.Empty(t, node.Value(key), "no key is left behind")
				}
			})
		})
	}
}
