package main

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/redistest"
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

// lock is one implementation under comparison.
type lock struct {
	name string
	// commands are what the lock sends. Redis also counts the commands that scripts call, so a
	// server-wide total would overstate the number of requests.
	commands []string
	// newClient returns the lock as a separate process would use it.
	newClient func() client
}

// client is one process's access to a lock.
type client struct {
	tryLock acquireFunc // makes one attempt
	lock    acquireFunc // waits for the lock
}

type (
	acquireFunc func(ctx context.Context, key string) (releaseFunc, error)
	releaseFunc func(ctx context.Context) error
)

// cycle acquires a lock and releases it immediately.
func cycle(acquire acquireFunc, key string) error {
	ctx := context.Background()
	release, err := acquire(ctx, key)
	if err != nil {
		return err
	}
	return release(ctx)
}

// sharedLock returns a lock whose workers all use the same client.
func sharedLock(name string, c client, commands ...string) lock {
	return lock{name: name, commands: commands, newClient: func() client { return c }}
}

// variant appends a qualifier to the lock's name.
func (l lock) variant(qualifier string) lock {
	l.name += ", " + qualifier
	return l
}

// singleNodeLocks returns every lock, connected to one server. The raw baseline comes first.
func singleNodeLocks(t redistest.T, net network, addr string) []lock {
	rdb := net.connect(t, addr)
	nodes := []redis.UniversalClient{rdb}
	return []lock{
		rawLock(rdb, callDirectly),
		rawLock(rdb, callInGoroutine).variant("in goroutines"),
		lock03(rdb),
		lock04(rdb, defaultTTL),
		chapterLock("fair", fair.New(rdb), defaultTTL),
		lock05(rdb, defaultTTL),
		lock06(t, nodes, defaultTTL).variant("one node"),
		lock07(t, nodes).variant("one node"),
		redsyncLock(nodes, waitForAll),
		bsmLock(rdb),
		rueidisLock(t, net, addr, defaultTTL),
	}
}

// warmClients returns one client per lock, with its connection open and its scripts loaded.
func warmClients(t redistest.T, locks []lock) []client {
	clients := make([]client, len(locks))
	for i, l := range locks {
		clients[i] = l.newClient()
		must(t, cycle(clients[i].tryLock, "warm-up"))
	}
	return clients
}

// cycleMillis returns the mean duration of n sequential cycles on one key.
func cycleMillis(t redistest.T, c client, n int) float64 {
	start := time.Now()
	for range n {
		must(t, cycle(c.tryLock, "order:1"))
	}
	return millis(time.Since(start)) / float64(n)
}
