// Package limits_test tests the timing, errors and limits of the chapters' lock.go files, in
// virtual time and with the default timeouts and retries of the pinned go-redis. The table in
// docs/lifting.md quotes its figures, so change the two together.
package limits_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

const (
	name = "order:1"
	key  = "lock:order:1"
	ttl  = 30 * time.Second
	ms   = time.Millisecond
)

var ctx = context.Background()

func TestMain(m *testing.M) { testenv.Main(m) }

// chapters returns the locks from first to last, inclusive.
func chapters(first, last int) []locks.Chapter { return locks.All[first : last+1] }

// fixture is client A with one chapter's lock.go, and that lock's nodes.
type fixture struct {
	*sim.World
	locks.Locker
	chapter  locks.Chapter
	a        *sim.Client
	rdbs     []redis.UniversalClient // A's, one per node
	dropping atomic.Bool
}

// option changes a setting of A's go-redis clients.
type option = func(*redis.Options)

func contextTimeoutEnabled(o *redis.Options) { o.ContextTimeoutEnabled = true }

func noRetries(o *redis.Options) { o.MaxRetries = -1 }

// poolSize is below the simulator's default, as it requires of a client that waits for its pool.
const poolSize = 5

func smallPool(o *redis.Options) { o.PoolSize = poolSize }

// forEach runs test with each chapter's lock.go, in a simulation of its own.
func forEach(t *testing.T, chapters []locks.Chapter, test func(*fixture), opts ...option) {
	for _, ch := range chapters {
		t.Run(ch.Number(), func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) { test(newFixture(w, ch.Small(), opts)) })
		})
	}
}

func newFixture(w *sim.World, ch locks.Chapter, opts []option) *fixture {
	f := &fixture{World: w, chapter: ch}
	w.AddNodes(ch.Nodes)
	opts = slices.Concat([]option{defaultBackoff, f.wrapDialer}, opts)
	f.a, f.rdbs = f.connect("A", opts...)
	f.Locker = ch.New(locks.Options{}, f.rdbs...)
	return f
}

// defaultBackoff undoes the simulator's fixed backoff between go-redis's attempts.
func defaultBackoff(o *redis.Options) { o.MinRetryBackoff, o.MaxRetryBackoff = 0, 0 }

// connect adds a process with a go-redis client for each node.
func (f *fixture) connect(process string, opts ...option) (*sim.Client, []redis.UniversalClient) {
	var hooks []dialHook
	moveDialerToHook := func(o *redis.Options) {
		hooks = append(hooks, o.Dialer)
		o.Dialer = nil
		o.Network = "simulated" // so that the default dialer cannot reach a real server
	}
	opts = append(opts, moveDialerToHook)

	client, rdbs := f.AddQuorumClient(process, opts...)
	for i, rdb := range rdbs {
		rdb.AddHook(hooks[i])
	}
	return client, rdbs
}

// dialHook connects a client to the simulator. A custom Dialer would change the results, because
// it makes go-redis retry a command whose dials have all failed.
type dialHook redis.DialHook

func (h dialHook) DialHook(redis.DialHook) redis.DialHook { return redis.DialHook(h) }

func (dialHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (dialHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

// growTo adds nodes, and replaces A's lock with one on all of them.
func (f *fixture) growTo(nodes int) {
	for n := len(f.Nodes()) + 1; n <= nodes; n++ {
		f.AddNode(fmt.Sprint("N", n))
	}
	f.a, f.rdbs = f.connect("A2")
	f.Locker = f.chapter.New(locks.Options{}, f.rdbs...)
}

// mustLock acquires the lock for A.
func (f *fixture) mustLock() locks.Lock {
	lock, err := f.TryLock(ctx, name, ttl)
	require.NoError(f, err)
	return lock
}

// rival returns the lock of another process, B.
func (f *fixture) rival() locks.Locker {
	_, rdbs := f.connect("B")
	return f.chapter.New(locks.Options{}, rdbs...)
}

// timeout returns a context that is cancelled after d.
func (f *fixture) timeout(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(ctx, d)
	f.AtEnd(cancel)
	return ctx
}

func (f *fixture) mustNotRun(context.Context) error {
	f.Errorf("the work ran")
	return nil
}

// dropPackets partitions A silently: open connections get no reply, and dials time out.
func (f *fixture) dropPackets() {
	f.dropping.Store(true)
	for _, node := range f.Nodes() {
		node.Hang()
	}
}

func (f *fixture) wrapDialer(o *redis.Options) {
	dial := o.Dialer
	o.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if !f.dropping.Load() {
			return dial(ctx, network, addr)
		}
		<-ctx.Done()
		return nil, &net.OpError{Op: "dial", Net: network, Err: os.ErrDeadlineExceeded}
	}
}

// silence makes A's next n matching requests vanish, each without closing its connection.
func (f *fixture) silence(m resp.Match, n int) {
	for range n {
		f.a.DeliverLate(m) // never delivered
	}
}

// onSend calls fn before A sends each matching request to its first node.
func (f *fixture) onSend(matches resp.Match, fn func()) {
	f.rdbs[0].AddHook(sim.OnRequest(matches, fn))
}

// executed returns the number of commands that the nodes have executed for a client.
func (f *fixture) executed(client string) (count int) {
	for _, e := range f.History().Events {
		if e.Kind == sim.Command && e.Client == client {
			count++
		}
	}
	return count
}

// keys returns the number of nodes that have the lock's key.
func (f *fixture) keys() (count int) {
	for _, node := range f.Nodes() {
		if node.TTL(key) != 0 {
			count++
		}
	}
	return count
}

// elapsed returns the simulation's age in whole seconds, which hides go-redis's random backoff.
func (f *fixture) elapsed() time.Duration { return f.Now().Truncate(time.Second) }

func nothing(context.Context) error { return nil }
