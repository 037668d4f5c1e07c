package debate

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

const key = "lock:item:7"

func TestMain(m *testing.M) { testenv.Main(m) }

// A node that restarts empty creates a second holder, unless it stays down for a full TTL.
func TestDelayedRestart(t *testing.T) {
	for _, downtime := range []time.Duration{time.Second, ttl} {
		timeline.Show(t, func(w *sim.World) {
			nodes, a, b := setUp(w)
			a.acquireWithout(nodes[3:])
			require.Positive(t, a.validity)

			w.AdvanceTo(time.Second)
			nodes[2].Crash()
			w.AdvanceTo(time.Second + downtime)
			nodes[2].RestartEmpty()
			w.AdvanceTo(2*time.Second + downtime)
			b.acquire()
			require.Positive(t, b.validity, "N3, N4 and N5 vote for B")

			overlap := w.Now() < a.validity
			assert.Equal(t, downtime < ttl, overlap, "down for %v", downtime)
		})
	}
}

func TestClockJumpGivesAVoteTwice(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		nodes, a, b := setUp(w)
		a.acquireWithout(nodes[3:])
		w.AdvanceTo(time.Second)
		nodes[2].JumpClock(ttl)
		w.AdvanceTo(2 * time.Second)
		b.acquire()
		assert.Positive(t, b.validity)
		assert.Less(t, w.Now(), a.validity, "A's lease is valid too")
	})
}

func TestDelayDuringAcquireIsDetected(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		_, a, b := setUp(w)
		a.PauseAfter(resp.Acquires)
		a.acquire()
		w.AdvanceTo(ttl)
		a.Resume()
		w.AdvanceTo(ttl + time.Second)
		assert.Zero(t, a.validity, "A has five votes but no time left")

		w.AdvanceTo(2*ttl + time.Second)
		b.acquire()
		assert.Positive(t, b.validity)
	})
}

// A reads the stock and pauses past its lease. Only the storage can stop its write.
func TestConditionalStoresRejectStaleWrite(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		_, a, b := setUp(w)
		fenced, cas := &fencedStore{value: 100}, &casStore{value: 100}
		a.acquire()
		require.Positive(t, a.validity)
		fencedA, casA := fenced.read(1), cas.read("A")

		w.AdvanceTo(ttl + time.Second)
		b.acquire()
		require.Positive(t, b.validity)
		fencedB, casB := fenced.read(2), cas.read("B")

		// A's write is rejected whether it arrives before B's or after it.
		assert.ErrorIs(t, fenced.write(1, fencedA-1), errStaleWrite)
		assert.NoError(t, fenced.write(2, fencedB-1))
		assert.ErrorIs(t, fenced.write(1, fencedA-1), errStaleWrite)
		assert.Equal(t, 99, fenced.value)

		assert.ErrorIs(t, cas.write("A", casA-1), errStaleWrite)
		assert.NoError(t, cas.write("B", casB-1))
		assert.ErrorIs(t, cas.write("A", casA-1), errStaleWrite)
		assert.Equal(t, 99, cas.value)
	})
}

// setUp creates five independent nodes and two clients.
func setUp(w *sim.World) (nodes []*sim.Node, a, b *client) {
	nodes = w.AddNodes(5)
	return nodes, newClient(w, "A"), newClient(w, "B")
}

// client is a process connected to every node. It uses its name as its token.
type client struct {
	*sim.Client
	conns    []redis.UniversalClient
	validity time.Duration // result of the last acquire
}

func newClient(w *sim.World, name string) *client {
	noRetries := func(o *redis.Options) { o.MaxRetries = -1 }
	c, conns := w.AddQuorumClient(name, noRetries)
	return &client{Client: c, conns: conns}
}

func (c *client) acquire() {
	c.Do(func() { c.validity = acquire(context.Background(), c.conns, key, c.Name()) })
}

// acquireWithout acquires while the given nodes are unavailable.
func (c *client) acquireWithout(unavailable []*sim.Node) {
	for _, node := range unavailable {
		node.FailCommands("LOADING Redis is loading the dataset in memory")
	}
	c.acquire()
	for _, node := range unavailable {
		node.Recover()
	}
}
