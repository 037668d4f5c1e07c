// Package redlock_test model-checks lock 06 and tests it on simulated nodes that hang, crash or
// disagree. The conformance suite covers it only with a single node.
package redlock_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

var ctx = context.Background()

const (
	ttl          = 30 * time.Second
	redisKey     = "lock:order:1"
	otherToken   = "other" // a client that held the key first
	thiefToken   = "thief" // a client that replaces the holder's key
	loadingError = "LOADING Redis is loading the dataset in memory"

	// instant is an upper bound on the time that healthy nodes take to reply.
	instant = 100 * time.Microsecond
)

// noTTL makes sim.Node's Set create a key that never expires.
const noTTL = 0

// deadlineFor returns the holder's deadline: the send time plus the TTL, minus the drift margin.
func deadlineFor(sent, ttl time.Duration) time.Duration {
	return sent + ttl - ttl/100 - 2*time.Millisecond
}

func TestMain(m *testing.M) { testenv.Main(m) }

// fixture is a set of simulated Redis nodes.
type fixture struct {
	*sim.World
	start time.Time
	nodes []*sim.Node
}

// withNodes runs a test in virtual time and returns its history.
func withNodes(t *testing.T, nodes int, test func(f *fixture)) *sim.History {
	t.Helper()
	return timeline.Run(t, func(w *sim.World) {
		test(&fixture{World: w, start: time.Now(), nodes: w.AddNodes(nodes)})
	})
}

// quorumClient is a Locker with a separate link to each node, so that a fault can target one link.
type quorumClient struct {
	*redlock.Locker
	links []*sim.Client
}

func (f *fixture) newClient(name string, opts ...redlock.Option) *quorumClient {
	client := &quorumClient{}
	var nodes []redis.UniversalClient
	for i, n := range f.nodes {
		link := f.AddClient(fmt.Sprintf("%s%d", name, i+1), n)
		client.links = append(client.links, link)
		nodes = append(nodes, link.Redis())
	}
	var err error
	client.Locker, err = redlock.New(nodes, opts...)
	require.NoError(f, err)
	return client
}

// redisClients returns one go-redis client per node, for tests that call redlock.New themselves.
func (f *fixture) redisClients(opts ...func(*redis.Options)) (clients []redis.UniversalClient) {
	for _, n := range f.nodes {
		clients = append(clients, f.AddClient("A", n, opts...).Redis())
	}
	return clients
}

// mustAcquire acquires order:1. The lock is released when the test ends.
func (f *fixture) mustAcquire(client *quorumClient) *redlock.Lock {
	lock, err := client.TryLock(ctx, "order:1", ttl)
	require.NoError(f, err)
	f.AtEnd(func() { _ = lock.Unlock(ctx) })
	return lock
}

// deadline returns the lock's deadline, measured from the start of the test.
func (f *fixture) deadline(lock *redlock.Lock) time.Duration { return lock.Until().Sub(f.start) }

// requireNoKeys checks that order:1 is free on every node.
func (f *fixture) requireNoKeys() {
	for i, n := range f.nodes {
		require.Empty(f, n.Value(redisKey), "node %d", i+1)
	}
}

// quiesce waits until healthy nodes have replied and every goroutine is blocked.
func quiesce() {
	time.Sleep(instant) // virtual time
	synctest.Wait()
}

// startCall calls run in a goroutine. The returned function polls for its result.
func startCall(run func() error) (poll func() (done bool, err error)) {
	result := make(chan error, 1)
	go func() { result <- run() }()
	return func() (done bool, err error) {
		quiesce()
		select {
		case err := <-result:
			return true, err
		default:
			return false, nil
		}
	}
}

// commandTimes returns when a node executed the named script.
func commandTimes(history *sim.History, node, script string) (times []time.Duration) {
	for _, e := range history.Events {
		if e.Kind == sim.Command && e.Node == node && e.Text == script {
			times = append(times, e.At)
		}
	}
	return times
}
