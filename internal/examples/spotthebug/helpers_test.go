package spotthebug

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

const key = "lock:order:1"

var ctx = context.Background()

func TestMain(m *testing.M) { testenv.Main(m) }

// client is a simulated process.
type client struct {
	*sim.Client
	rdb   *redis.Client // of the first node
	nodes []*redis.Client
}

// newClient connects to every node. Retries are off, so each command is sent exactly once.
func newClient(w *sim.World, name string, readTimeout time.Duration) *client {
	configure := func(o *redis.Options) {
		o.MaxRetries = -1
		o.ContextTimeoutEnabled = true
		o.ReadTimeout = readTimeout
	}
	c := &client{Client: w.AddClient(name, w.Nodes()[0], configure)}
	c.rdb = c.Redis().(*redis.Client)
	c.nodes = []*redis.Client{c.rdb}
	for _, node := range w.Nodes()[1:] {
		c.nodes = append(c.nodes, c.Connect(node, configure).(*redis.Client))
	}
	return c
}

const defaultTimeout = 2 * time.Second

// withOneNode runs steps in a new simulation with one node and two clients.
func withOneNode(t *testing.T, steps func(w *sim.World, node *sim.Node, a, b *client)) {
	t.Helper()
	timeline.Show(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		steps(w, node, newClient(w, "A", defaultTimeout), newClient(w, "B", defaultTimeout))
	})
}

// withFiveNodes is withOneNode for five independent nodes.
func withFiveNodes(t *testing.T, readTimeout time.Duration,
	steps func(w *sim.World, nodes []*sim.Node, a, b *client)) {
	t.Helper()
	timeline.Show(t, func(w *sim.World) {
		nodes := w.AddNodes(5)
		steps(w, nodes, newClient(w, "A", readTimeout), newClient(w, "B", readTimeout))
	})
}

// must returns the result of a call whose error would be a mistake in the test itself.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// tryLock makes one correct attempt to acquire the lock.
func (c *client) tryLock() bool { return must(setNX(ctx, c.rdb, key, newToken())) }

// mustLock acquires a free lock and returns the token.
func (c *client) mustLock() string { return must(acquire(ctx, c.rdb, key)).token }
