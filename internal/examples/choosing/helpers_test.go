package choosing

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

const (
	key        = "item:7"
	ttl        = 30 * time.Second
	numClients = 10
)

var ctx = context.Background()

func TestMain(m *testing.M) { testenv.Main(m) }

func connect(t *testing.T, addr string) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: addr})
	t.Cleanup(func() { assert.NoError(t, rdb.Close()) })
	return rdb
}

// runConcurrently sets key to initial and runs op on ten clients at once. It returns how many
// reported true, and the key's value one virtual minute later.
func runConcurrently(
	t *testing.T, initial string, op func(redis.UniversalClient) (bool, error),
) (succeeded int, final string) {
	t.Helper()
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(key, initial, 0)
		results := make(chan bool, numClients)
		for i := range numClients {
			client := w.AddClient(fmt.Sprintf("S%d", i+1), node)
			client.Enqueue(func() {
				ok, err := op(client.Redis())
				assert.NoError(t, err)
				results <- ok
			})
		}
		w.AdvanceTo(time.Minute)
		for range numClients {
			if <-results {
				succeeded++
			}
		}
		final = node.Value(key)
	})
	t.Logf("%d of %d clients succeeded; value %q -> %q", succeeded, numClients, initial, final)
	return succeeded, final
}
