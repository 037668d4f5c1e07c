package realservers_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/locks"
	"example.com/redislock/internal/redistest"
)

// fiveNodes is a Redlock on five servers. Its request timeout of two seconds is enough for a busy
// machine, and makes any wait for a hung node obvious.
type fiveNodes struct {
	*redlock.Locker
	servers []*redistest.Server
}

func startFiveNodes(t *testing.T) *fiveNodes {
	t.Helper()
	f := &fiveNodes{}
	for range 5 {
		f.servers = append(f.servers, redistest.Start(t))
	}
	f.Locker = f.newLocker(t)
	return f
}

// newLocker returns a locker with its own connections, like a second process.
func (f *fiveNodes) newLocker(t *testing.T) *redlock.Locker {
	t.Helper()
	var nodes []redis.UniversalClient
	for _, server := range f.servers {
		nodes = append(nodes, server.Client(t))
	}
	locker, err := redlock.New(nodes, redlock.WithRequestTimeout(2*time.Second))
	require.NoError(t, err)
	return locker
}

// awaitEmpty waits until none of the servers has a key.
func awaitEmpty(t *testing.T, servers ...*redistest.Server) {
	t.Helper()
	for i, server := range servers {
		admin := server.Client(t)
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			keys, err := admin.Keys(ctx, "*").Result()
			assert.NoError(c, err)
			assert.Empty(c, keys)
		}, waitTimeout, pollInterval, "server %d", i+1)
	}
}

// No call waits for one hung node of five, and that node is cleaned up when it resumes.
// Covers Q3 in docs/faults.md.
func TestRedlockDoesNotWaitForAHungNode(t *testing.T) {
	f := startFiveNodes(t)
	var slowRounds, order int
	// round acquires, extends and releases a lock, and returns how long the acquire took.
	round := func() time.Duration {
		order++ // nodes outside the quorum may still have the previous key
		start := time.Now()
		lock, err := f.TryLock(ctx, fmt.Sprint("order:", order), ttl)
		require.NoError(t, err)
		took := time.Since(start)
		require.NoError(t, lock.Extend(ctx, ttl))
		require.NoError(t, lock.Unlock(ctx))
		if time.Since(start) > time.Second {
			slowRounds++
		}
		return took
	}
	var healthy, hung time.Duration
	for range 20 {
		healthy += round()
	}
	f.servers[4].Hang()
	for range 20 {
		hung += round()
	}
	require.LessOrEqual(t, slowRounds, 2, "a busy machine explains only a few slow rounds")
	t.Logf("TryLock took %.1f times as long with one of five hung", float64(hung)/float64(healthy))
	f.servers[4].Resume()
	awaitEmpty(t, f.servers...)
}

// An AsyncAutoPipeline client blocks when a reply is read, not when the command is sent. That must
// not let a hung node hold up a chapter's lock.go.
func TestSmallLocksTimeOutAnAsyncClient(t *testing.T) {
	t.Parallel()
	var servers []*redistest.Server
	var nodes []redis.UniversalClient
	for range 3 {
		server := redistest.Start(t)
		rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), ReadTimeout: time.Hour})
		t.Cleanup(func() { _ = rdb.Close() })
		pipeliner, err := rdb.AsyncAutoPipeline()
		require.NoError(t, err)
		servers = append(servers, server)
		nodes = append(nodes, pipeliner)
	}
	servers[0].Hang()
	defer servers[0].Resume()

	for _, ch := range []locks.Chapter{locks.Redlock.Small(), locks.Fenced.Small()} {
		locker := ch.New(locks.Options{}, nodes...)
		// On a busy machine, a healthy node can time out too and keep its key.
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			newName := rand.Text()
			assert.NoError(c, locker.Do(ctx, newName, ttl, func(context.Context) error { return nil }))
		}, waitTimeout, pollInterval, ch.Name())
	}
}

// The lock works with two of five nodes down. With three down, the error names them and no key is
// left on the others.
func TestRedlockNeedsAQuorum(t *testing.T) {
	t.Parallel()
	f := startFiveNodes(t)
	f.servers[0].Crash()
	f.servers[3].Crash()
	lock, err := f.TryLock(ctx, "order:1", ttl)
	require.NoError(t, err)
	_, err = f.newLocker(t).TryLock(ctx, "order:1", ttl)
	require.ErrorIs(t, err, redlock.ErrNotAcquired)
	require.NoError(t, lock.Unlock(ctx))
	f.servers[4].Crash()
	_, err = f.TryLock(ctx, "order:1", ttl)
	require.Error(t, err)
	require.NotErrorIs(t, err, redlock.ErrNotAcquired, "the lock is not busy")
	for _, node := range []string{"node 1: ", "node 4: ", "node 5: "} {
		require.ErrorContains(t, err, node)
	}
	awaitEmpty(t, f.servers[1], f.servers[2])
}

// The caller's deadline passes while three of five nodes hang. The other two are rolled back at
// once, and the three after they resume.
// Covers Q4 in docs/faults.md.
func TestRedlockRollbackOutlivesTheCaller(t *testing.T) {
	t.Parallel()
	f := startFiveNodes(t)
	for _, server := range f.servers[:3] {
		server.Hang()
	}
	short, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	_, err := f.TryLock(short, "order:1", ttl)
	require.ErrorIs(t, err, context.DeadlineExceeded)
	awaitEmpty(t, f.servers[3:]...)
	for _, server := range f.servers[:3] {
		server.Resume()
	}
	awaitEmpty(t, f.servers...)
}

// Unlock releases all five nodes even if its context is already cancelled.
func TestRedlockUnlockWithCancelledContext(t *testing.T) {
	t.Parallel()
	f := startFiveNodes(t)
	cancelled, cancel := context.WithCancel(ctx)
	lock, err := f.TryLock(cancelled, "order:1", ttl)
	require.NoError(t, err)
	cancel()
	require.NoError(t, lock.Unlock(cancelled))
	awaitEmpty(t, f.servers...)
}

// Two clients that start at the same instant both acquire, one after the other.
// Covers Q7 in docs/faults.md.
func TestRedlockSimultaneousAcquires(t *testing.T) {
	t.Parallel()
	f := startFiveNodes(t)
	lockers := []*redlock.Locker{f.Locker, f.newLocker(t)}
	var holders, acquired, contended atomic.Int32
	for range 200 {
		roundCtx, cancel := context.WithTimeout(ctx, waitTimeout)
		gate := make(chan struct{})
		var wg sync.WaitGroup
		for _, locker := range lockers {
			wg.Go(func() {
				<-gate
				lock, err := locker.TryLock(roundCtx, "order:1", ttl)
				if err != nil {
					contended.Add(1)
					lock, err = locker.Lock(roundCtx, "order:1", ttl)
				}
				if !assert.NoError(t, err) {
					return
				}
				assert.EqualValues(t, 1, holders.Add(1), "mutual exclusion was violated")
				acquired.Add(1)
				holders.Add(-1)
				assert.NoError(t, lock.Unlock(ctx))
			})
		}
		close(gate)
		wg.Wait()
		cancel()
	}
	require.EqualValues(t, 400, acquired.Load())
	require.NotZero(t, contended.Load(), "there was no contention")
	t.Logf("%d of 400 first attempts failed", contended.Load())
	awaitEmpty(t, f.servers...)
}
