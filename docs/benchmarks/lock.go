package main

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/redistest"
)

const (
	// defaultTTL is long enough that no lease expires during a benchmark.
	defaultTTL = 30 * time.Second
	// maxWait bounds waits that would otherwise have no end.
	maxWait = 10 * time.Second
)

// requestTimeout is the per-node timeout for every lock that has such a setting.
func requestTimeout(nodes int) time.Duration {
	if nodes > 1 {
		return 50 * time.Millisecond
	}
	return time.Second
}

// implementation is one lock under comparison.
type implementation struct {
	name string
	// countedCommands are what the lock sends. Redis also counts the commands that scripts call, so
	// a server-wide total would overstate the number of requests.
	countedCommands []string
	// newClient returns the lock as a separate process would use it.
	newClient func() lockClient
}

// lockClient is one process's access to a lock.
type lockClient struct {
	tryDo doFunc      // for a lock that is expected to be free
	do    doFunc      // waits for the lock
	lock  acquireFunc // waits, and returns with the lock held; not set for a lock.go
}

type (
	// doFunc acquires a lock, runs work and releases the lock.
	doFunc      func(ctx context.Context, key string, work func(context.Context) error) error
	acquireFunc func(ctx context.Context, key string) (releaseFunc, error)
	releaseFunc func(ctx context.Context) error
)

// acquirer is a lock with separate calls to acquire and to release.
type acquirer struct {
	tryLock acquireFunc // makes one attempt
	lock    acquireFunc // waits for the lock
}

func (a acquirer) client() lockClient {
	return lockClient{tryDo: a.tryLock.do, do: a.lock.do, lock: a.lock}
}

// do is a doFunc. It releases the lock even if ctx has been cancelled.
func (acquire acquireFunc) do(
	ctx context.Context, key string, work func(context.Context) error,
) error {
	release, err := acquire(ctx, key)
	if err != nil {
		return err
	}
	workErr := work(ctx)
	return errors.Join(workErr, release(context.Background()))
}

// cycle acquires a lock and releases it immediately.
func cycle(do doFunc, key string) error {
	return do(context.Background(), key, func(context.Context) error { return nil })
}

// lockWithOneClient returns a lock whose workers all share c.
func lockWithOneClient(name string, c lockClient, countedCommands []string) implementation {
	return implementation{
		name:            name,
		countedCommands: countedCommands,
		newClient:       func() lockClient { return c },
	}
}

// variant appends a qualifier to the lock's name.
func (l implementation) variant(qualifier string) implementation {
	l.name += ", " + qualifier
	return l
}

// singleNodeLocks returns every lock, connected to one server. The raw baseline comes first.
func singleNodeLocks(t redistest.T, net network, addr string) []implementation {
	rdb := net.connect(t, addr)
	nodes := []redis.UniversalClient{rdb}
	pipelined, err := rdb.AutoPipeline() // stops when rdb is closed
	must(t, err)
	return []implementation{
		rawLock(rdb, callDirectly),
		rawLock(rdb, callInGoroutine).variant("in goroutines"),
		small03(rdb),
		lock03(rdb),
		small04(rdb),
		lock04(rdb, defaultTTL),
		lock04(pipelined, defaultTTL).variant("auto-pipelining"),
		chapterLock("fair", fair.New(rdb), defaultTTL),
		lock05(rdb, defaultTTL),
		small06(nodes).variant("one node"),
		lock06(t, nodes, defaultTTL).variant("one node"),
		lock07(t, nodes).variant("one node"),
		redsyncLock(nodes, waitForAll),
		bsmLock(rdb),
		bsmLock(pipelined).variant("auto-pipelining"),
		rueidisLock(t, net, addr, defaultTTL),
	}
}

// warmClients returns one client per lock, with its connection open and its scripts loaded.
func warmClients(t redistest.T, locks []implementation) []lockClient {
	clients := make([]lockClient, len(locks))
	for i, l := range locks {
		clients[i] = l.newClient()
		must(t, cycle(clients[i].tryDo, "warm-up"))
	}
	return clients
}

// cycleMillis returns the mean duration of n sequential cycles on one key.
func cycleMillis(t redistest.T, c lockClient, n int) float64 {
	start := time.Now()
	for range n {
		must(t, cycle(c.tryDo, "order:1"))
	}
	return millis(time.Since(start)) / float64(n)
}
