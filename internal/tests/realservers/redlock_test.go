package realservers_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

// fiveNodes is a Redlock on five servers.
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
	locker, err := redlock.New(nodes, redlock.WithRequestTimeout(requestTimeout))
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

// An AsyncAutoPipeline client blocks when a reply is read, not when the command is sent. That must
// not let a hung node hold up a chapter's lock.go.
func TestSmallLocksTimeOutAnAsyncClient(t *testing.T) {
	t.Parallel()
	var servers []*redistest.Server
	var nodes []redis.UniversalClient
	for range 3 {
		server := redistest.Start(t)
		rdb := redistest.NewClient(t, &redis.Options{Addr: server.Addr(), ReadTimeout: time.Hour})
		pipeliner, err := rdb.AsyncAutoPipeline()
		require.NoError(t, err)
		servers = append(servers, server)
		nodes = append(nodes, pipeliner)
	}
	servers[0].Hang()
	defer servers[0].Resume()

	for _, ch := range []locks.Chapter{locks.Small06, locks.Small07} {
		locker := ch.New(locks.Options{}, nodes...)
		// On a busy machine, a healthy node can time out too and keep its key.
		var err error
		require.Eventually(t, func() bool {
			err = locker.Do(ctx, rand.Text(), ttl, func(context.Context) error { return nil })
			nodesTimedOut := strings.Count(fmt.Sprint(err), context.DeadlineExceeded.Error())
			return nodesTimedOut < 2
		}, waitTimeout, pollInterval, ch.Name())
		assert.NoError(t, err, ch.Name())
	}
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
	awaitRollback(t, f.servers[3:]...)
	for _, server := range f.servers[:3] {
		server.Resume()
	}
	awaitRollback(t, f.servers...)
}

// awaitRollback waits until each server has deleted its key. An empty server alone proves nothing,
// because the acquire may not have arrived yet.
func awaitRollback(t *testing.T, servers ...*redistest.Server) {
	t.Helper()
	for i, server := range servers {
		admin := server.Client(t)
		require.Eventually(t, func() bool {
			return strings.Contains(admin.Info(ctx, "commandstats").Val(), "cmdstat_del:")
		}, waitTimeout, pollInterval, "server %d", i+1)
	}
	awaitEmpty(t, servers...)
}

// Two clients that start at the same instant can split the votes. At most one of those attempts
// succeeds, and a client that has failed acquires later.
func TestRedlockSimultaneousAcquires(t *testing.T) {
	t.Parallel()
	f := startFiveNodes(t)
	lockers := []*redlock.Locker{f.Locker, f.newLocker(t)}
	for range 200 {
		roundCtx, cancel := context.WithTimeout(ctx, waitTimeout)
		gate := make(chan struct{})
		var winners atomic.Int32
		var tried, finished sync.WaitGroup
		tried.Add(len(lockers))
		for _, locker := range lockers {
			finished.Go(func() {
				<-gate
				lock, err := locker.TryLock(roundCtx, "order:1", ttl)
				if err == nil {
					assert.EqualValues(t, 1, winners.Add(1), "mutual exclusion was violated")
				}
				tried.Done()
				tried.Wait() // A winner holds the lock until the other attempt has ended.
				if errors.Is(err, redlock.ErrNotAcquired) {
					lock, err = locker.Lock(roundCtx, "order:1", ttl)
				}
				if assert.NoError(t, err) {
					assert.NoError(t, unlockDespiteAStall(roundCtx, lock))
				}
			})
		}
		close(gate)
		finished.Wait()
		cancel()
		if t.Failed() {
			return
		}
	}
	awaitEmpty(t, f.servers...)
}

// unlockDespiteAStall repeats an Unlock that times out, because no option extends its two seconds.
func unlockDespiteAStall(ctx context.Context, lock *redlock.Lock) error {
	calls := 0
	return testenv.RetryTimeouts(ctx, testenv.UnlockTimeout, func() error {
		calls++
		err := lock.Unlock(ctx)
		if calls > 1 && errors.Is(err, redlock.ErrReleaseUnconfirmed) {
			return nil // the send that timed out was executed
		}
		return err
	})
}
