// Package failover_test tests the fencing tokens and the Guard of lock 07, in the simulator.
// docs/quorum-fencing.md describes the protocol.
package failover_test

import (
	"context"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

var ctx = context.Background()

const (
	ttl        = 30 * time.Second
	redisKey   = "lock:order:1"
	counterKey = "fence:{lock:order:1}"
)

// noTTL makes sim.Node's Set create a key that never expires.
const noTTL = 0

// longTimeout lets an attempt survive a pause between its two rounds.
var longTimeout = failover.WithRequestTimeout(10 * time.Second)

func TestMain(m *testing.M) { testenv.Main(m) }

// fixture is five simulated Redis nodes.
type fixture struct {
	*sim.World
	nodes []*sim.Node
	links []redis.UniversalClient // the newest client's connections, by node
}

// withFiveNodes runs a test in virtual time. With -v, it prints the timeline.
func withFiveNodes(t *testing.T, test func(f *fixture)) {
	t.Helper()
	timeline.Show(t, func(w *sim.World) { test(newFixture(w)) })
}

func newFixture(w *sim.World) *fixture {
	return &fixture{World: w, nodes: w.AddNodes(5)}
}

// connect connects a client to every node and replaces f.links with its connections.
func (f *fixture) connect(name string) *sim.Client {
	client, links := f.AddQuorumClient(name)
	f.links = links
	return client
}

// newClient is like connect, and also returns the client's production Locker.
func (f *fixture) newClient(name string, opts ...failover.Option) (*sim.Client, *failover.Locker) {
	client := f.connect(name)
	locker, err := failover.New(f.links, opts...)
	require.NoError(f, err)
	return client, locker
}

// startMiniredis returns a client of a new miniredis, for tests that need no faults.
func startMiniredis(t *testing.T) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
	t.Cleanup(func() { require.NoError(t, rdb.Close()) })
	return rdb
}

// settles matches the script of the second round.
var settles = resp.Named("settle")

// captureFirst returns a hook that stores the arguments of the first command.
func captureFirst(args *[]any) sim.HookFunc {
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if *args == nil {
			*args = cmd.Args()
		}
		return next(ctx, cmd)
	}
}
