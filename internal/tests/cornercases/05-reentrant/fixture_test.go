// Package reentrant_test tests how the nested acquisitions of lock 05 share one key, in the
// simulator. It also model-checks the chapter's protocol against flawed alternatives.
package reentrant_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

var ctx = context.Background()

const (
	ttl          = 30 * time.Second
	redisKey     = "lock:order:1"
	loadingError = "LOADING Redis is loading the dataset in memory"
)

// always is a fault count that no retries exhaust.
const always = 1000

func TestMain(m *testing.M) { testenv.Main(m) }

// fixture is a simulated Redis and one client that holds order:1.
type fixture struct {
	*sim.World
	node     *sim.Node
	client   *sim.Client
	ownerCtx context.Context // carries the holder's owner ID
	locker   *reentrant.Locker
	outer    *reentrant.Lock
}

// withOuterLock acquires the lock at 0s of virtual time and then runs the test.
func withOuterLock(t *testing.T, test func(f *fixture), opts ...reentrant.Option) *sim.History {
	t.Helper()
	return timeline.Run(t, func(w *sim.World) { test(newFixture(w, opts...)) })
}

func newFixture(w *sim.World, opts ...reentrant.Option) *fixture {
	f := &fixture{World: w, node: w.AddNode("Redis"), ownerCtx: reentrant.WithOwner(ctx)}
	f.client = w.AddClient("A", f.node)
	f.locker = reentrant.New(f.client.Redis(), opts...)
	f.outer = f.mustAcquire(ttl)
	return f
}

// mustAcquire acquires order:1 as the holder's owner. The lock is released when the test ends.
func (f *fixture) mustAcquire(ttl time.Duration) *reentrant.Lock {
	lock, err := f.locker.TryLock(f.ownerCtx, "order:1", ttl)
	require.NoError(f, err)
	f.AtEnd(func() { _ = lock.Unlock(ctx) })
	return lock
}

// valueFor returns the key's value while these handles hold it: the owner ID, the token that
// created the key, and the token of every holder.
func (f *fixture) valueFor(holders ...*reentrant.Lock) string {
	value := f.ownerID(redisKey) + ":" + holders[0].Token()
	for _, lock := range holders {
		value += "," + lock.Token()
	}
	return value
}

// depth returns how many acquisitions the key lists.
func (f *fixture) depth() int { return strings.Count(f.node.Value(redisKey), ",") }

// removeTTL makes the key persistent, as an operator's PERSIST would.
func (f *fixture) removeTTL() { f.node.Set(redisKey, f.node.Value(redisKey), 0) }

// ownerID returns the ID of the owner that holds a key.
func (f *fixture) ownerID(key string) string {
	id, _, _ := strings.Cut(f.node.Value(key), ":")
	return id
}

// failReleases applies a fault, LoseRequest or LoseReply, to every release until heal is called.
func failReleases(fault func(m resp.Match, times int)) (heal func()) {
	var healed atomic.Bool
	fault(func(args []string) bool { return !healed.Load() && resp.Releases(args) }, always)
	return func() { healed.Store(true) }
}

// requireLost checks that the lock's context was cancelled with ErrLockLost and the given causes.
func requireLost(t require.TestingT, lock *reentrant.Lock, causes ...error) {
	require.Error(t, lock.Context().Err())
	for _, cause := range append(causes, reentrant.ErrLockLost) {
		require.ErrorIs(t, context.Cause(lock.Context()), cause)
	}
}
