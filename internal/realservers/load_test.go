package realservers_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/redistest"
	"example.com/redislock/internal/testenv"
)

// Twenty waiters share two connections with the holder, and delay neither its renewals nor its
// release.
// Covers A9 in docs/faults.md.
func TestWaitersLeaveTheHolderAConnection(t *testing.T) {
	t.Parallel()
	const ttl, interval = 4 * time.Second, 200 * time.Millisecond
	server := redistest.Start(t)
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr(), PoolSize: 2})
	defer func() { require.NoError(t, rdb.Close()) }()
	locker := watchdog.New(rdb, watchdog.WithRenewEvery(interval))
	lock, err := locker.TryLock(ctx, "order:1", ttl)
	require.NoError(t, err)
	var waiters sync.WaitGroup
	for range 20 {
		waiters.Go(func() {
			lock, err := locker.Lock(ctx, "order:1", ttl)
			if err == nil {
				err = lock.Unlock(ctx)
			}
			assert.NoError(t, err)
		})
	}
	const driftMargin = ttl/100 + 2*time.Millisecond
	const minRemaining = ttl - driftMargin - interval // just before a renewal
	previous := lock.Until()
	renewals := 0
	require.Eventually(t, func() bool {
		deadline := lock.Until()
		assert.Greater(t, time.Until(deadline), minRemaining-gracePeriod-slack, "late renewal")
		if deadline != previous {
			previous = deadline
			renewals++
		}
		return renewals == 5
	}, 10*time.Second, 10*time.Millisecond)
	start := time.Now()
	require.NoError(t, lock.Unlock(ctx))
	require.Less(t, time.Since(start), gracePeriod+slack)
	waiters.Wait()
}

const manyLeases = 10_000

// acquireMany acquires the given number of different locks.
func acquireMany(t testing.TB, locker *watchdog.Locker, leases int) []*watchdog.Lock {
	held := make([]*watchdog.Lock, leases)
	inParallel(leases, func(i int) {
		lock, err := locker.TryLock(ctx, fmt.Sprint("order:", i), ttl)
		assert.NoError(t, err)
		held[i] = lock
	})
	require.False(t, t.Failed())
	return held
}

// inParallel calls f(0) to f(n-1) from twenty goroutines.
func inParallel(n int, f func(i int)) {
	var wg sync.WaitGroup
	for first := range 20 {
		wg.Go(func() {
			for i := first; i < n; i += 20 {
				f(i)
			}
		})
	}
	wg.Wait()
}

// releaseAll checks that every lock is still held, and releases it.
func releaseAll(t testing.TB, held []*watchdog.Lock) {
	inParallel(len(held), func(i int) {
		assert.NoError(t, context.Cause(held[i].Context()))
		assert.NoError(t, held[i].Unlock(ctx))
	})
}

// One process keeps ten thousand leases alive beyond their first TTL.
func TestManyLeasesOnARealServer(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	server := redistest.Start(t)
	rdb := server.Client(t)
	held := acquireMany(t, watchdog.New(rdb), manyLeases)
	firstExpiry := time.Now().Add(ttl) // if nothing were renewed
	require.Eventually(t, func() bool {
		return !slices.ContainsFunc(held, func(lock *watchdog.Lock) bool {
			return lock.Until().Before(firstExpiry.Add(ttl))
		})
	}, 3*ttl, 100*time.Millisecond, "a lease was not renewed")
	require.EqualValues(t, manyLeases, server.Client(t).DBSize(ctx).Val())
	releaseAll(t, held)
	require.Zero(t, server.Client(t).DBSize(ctx).Val())
}

// BenchmarkLease reports the memory of a held lease, including its timers.
func BenchmarkLease(b *testing.B) {
	server := redistest.Start(b)
	rdb := server.Client(b)
	locker := watchdog.New(rdb)
	releaseAll(b, acquireMany(b, locker, 100)) // warm up connections and buffers
	memory := func() (m runtime.MemStats) {
		runtime.GC()
		runtime.ReadMemStats(&m)
		return m
	}
	before := memory()
	held := acquireMany(b, locker, b.N)
	after := memory()
	b.StopTimer()
	used := int64(after.HeapAlloc+after.StackInuse) - int64(before.HeapAlloc+before.StackInuse)
	b.ReportMetric(float64(used)/float64(b.N), "bytes/lease")
	releaseAll(b, held)
}
