package realservers_test

import (
	"context"
	"errors"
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
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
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
	locker := watchdog.New(rdb, watchdog.WithRenewEvery(interval),
		watchdog.WithRequestTimeout(3*time.Second))
	lock, err := locker.TryLock(ctx, "order:1", ttl)
	require.NoError(t, err)
	var waiters sync.WaitGroup
	t.Cleanup(waiters.Wait) // after a failure, closing the client stops them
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

// acquireMany acquires the given number of different locks.
func acquireMany(t testing.TB, locker *watchdog.Locker, leases int) []*watchdog.Lock {
	held := make([]*watchdog.Lock, leases)
	t.Cleanup(func() {
		if t.Failed() {
			stopWatchdogs(held)
		}
	})
	errs := inParallel(leases, func(i int) (err error) {
		held[i], err = locker.TryLock(ctx, fmt.Sprint("order:", i), ttl)
		return err
	})
	requireNoErrors(t, errs, "acquires failed before the test gave up")
	return held
}

// releaseAll checks that every lock is still held, and releases it.
func releaseAll(t testing.TB, held []*watchdog.Lock) {
	errs := inParallel(len(held), func(i int) error {
		if err := context.Cause(held[i].Context()); err != nil {
			return err
		}
		return held[i].Unlock(ctx)
	})
	requireNoErrors(t, errs, "releases failed before the test gave up")
}

// stopWatchdogs releases all locks at once, so that it takes only one timeout if Redis is down.
func stopWatchdogs(held []*watchdog.Lock) {
	var wg sync.WaitGroup
	for _, lock := range held {
		if lock != nil {
			wg.Go(func() { _ = lock.Unlock(ctx) })
		}
	}
	wg.Wait()
}

// inParallel calls f(0) to f(n-1) from twenty goroutines, and returns the result of each goroutine.
// They stop at their first error, because thousands of timeouts would take minutes.
func inParallel(n int, f func(i int) error) []error {
	const workers = 20
	errs := make([]error, workers)
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			for i := w; i < n && errs[w] == nil; i += workers {
				errs[w] = f(i)
			}
		})
	}
	wg.Wait()
	return errs
}

// requireNoErrors reports how many of errs are not nil, and the first three of those.
func requireNoErrors(t testing.TB, errs []error, what string) {
	t.Helper()
	errs = slices.DeleteFunc(slices.Clone(errs), func(err error) bool { return err == nil })
	first := errs[:min(len(errs), 3)]
	require.NoError(t, errors.Join(first...), "%d %s", len(errs), what)
}

// One process keeps many leases alive beyond their first TTL.
func TestManyLeasesOnARealServer(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	leases := max(100, testenv.LongRunSize(10_000))
	server := redistest.Start(t)
	rdb := server.Client(t)
	held := acquireMany(t, watchdog.New(rdb), leases)

	firstExpiry := time.Now().Add(ttl) // if nothing were renewed
	awaitsRenewal := func(lock *watchdog.Lock) bool {
		return lock.Context().Err() == nil && lock.Until().Before(firstExpiry.Add(ttl))
	}
	settled := func() bool { return !slices.ContainsFunc(held, awaitsRenewal) }
	require.Eventually(t, settled, 3*ttl, 100*time.Millisecond, "neither renewed nor lost")
	var causes []error
	for _, lock := range held {
		causes = append(causes, context.Cause(lock.Context()))
	}
	requireNoErrors(t, causes, "leases were lost")

	require.EqualValues(t, leases, server.Client(t).DBSize(ctx).Val())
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
