package main

import (
	"context"
	"log"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
)

// startHolder runs a holder on a simulated client. interrupt acts as Ctrl-C and returns the log.
func startHolder(t *testing.T, name string, client *sim.Client) (interrupt func() string) {
	t.Helper()
	return startHolderOn(t, name, client, []redis.UniversalClient{client.Redis()})
}

func startHolderOn(t *testing.T, name string, client *sim.Client,
	nodes []redis.UniversalClient) (interrupt func() string) {
	t.Helper()
	chapter, err := findChapter(name)
	require.NoError(t, err)
	var out strings.Builder
	h, err := newHolder(chapter, nodes, defaultTTL, log.New(&out, "", 0))
	require.NoError(t, err)

	ctx, cancel := context.WithCancel(context.Background())
	result := make(chan error, 1)
	client.Do(func() { result <- h.run(ctx) })
	return func() string {
		cancel()
		assert.NoError(t, <-result)
		return out.String()
	}
}

func TestWaiterAcquiresAfterRelease(t *testing.T) {
	for _, chapter := range []string{"01", "02", "03", "04", "fair", "05", "06", "07"} {
		t.Run(chapter, func(t *testing.T) {
			sim.Run(t, func(w *sim.World) {
				node := w.AddNode("Redis")
				interruptA := startHolder(t, chapter, w.AddClient("A", node))
				interruptB := startHolder(t, chapter, w.AddClient("B", node))
				interruptC := startHolder(t, chapter, w.AddClient("C", node))

				w.AdvanceTo(time.Second)
				assert.Equal(t, "busy, waiting\nstopped waiting\n", interruptC())
				assert.Regexp(t, `(?s)^acquired.*released\n$`, interruptA())
				w.AdvanceTo(6 * time.Second)
				assert.Regexp(t, `(?s)^busy, waiting\nacquired.*released\n$`, interruptB())
				assert.Zero(t, node.TTL("lock:"+lockName))
			})
		})
	}
}

func TestLogOfHolderThatLosesTheLock(t *testing.T) {
	for chapter, want := range map[string]string{
		"01":   "still working after the TTL.*released",
		"03":   "still working after the TTL.*error: lock lost",
		"04":   "renewed.*renewal refused.*LOST.*error: lock lost",
		"05":   "acquired again.*renewed.*LOST",
		"fair": "renewed.*renewal refused.*LOST",
		"07":   "token 1 accepted.*LOST.*token 1 rejected",
	} {
		t.Run(chapter, func(t *testing.T) {
			sim.Run(t, func(w *sim.World) {
				node := w.AddNode("Redis")
				interruptA := startHolder(t, chapter, w.AddClient("A", node))
				w.AdvanceTo(5 * time.Second)
				node.Delete("lock:" + lockName)
				interruptB := startHolder(t, chapter, w.AddClient("B", node))
				defer interruptB()

				w.AdvanceTo(12 * time.Second)
				assert.Regexp(t, "(?s)"+want, interruptA())
			})
		})
	}
}

// broadcast cancels the command to a node that is down, which is not the user's Ctrl-C.
func TestLogOfANodeThatIsDown(t *testing.T) {
	for _, name := range []string{"06", "07"} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(w *sim.World) {
				w.AddNodes(3)
				client, nodes := w.AddQuorumClient("A")
				interrupt := startHolderOn(t, name, client, nodes)
				w.Nodes()[2].Crash()
				w.AdvanceTo(5 * time.Second)

				out := interrupt()
				assert.Contains(t, out, "N3: renewal failed: the node did not reply in time\n")
				assert.NotContains(t, out, "context")
			})
		})
	}
}
