package main

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

var (
	colMemory     = column{title: "memory, MB", format: "%.0f"}
	colGoroutines = column{title: "goroutines per lease", format: "%.1f"}
	colRenewals   = column{title: "requests per lease and interval", format: "%.2f"}
)

// heldLeases measures what it costs to keep many leases renewed.
func heldLeases(t redistest.T, w workload) *table {
	nodes := startServers(t, 3)
	pools := nodes.connect(t, loopback)
	locks := []implementation{
		lock04(pools[0], w.leaseTTL),
		lock05(pools[0], w.leaseTTL),
		rueidisLock(t, loopback, nodes[0].Addr(), w.leaseTTL),
		lock06(t, pools, w.leaseTTL).variant("three nodes"),
	}
	interval := w.leaseTTL / 3 // between two renewals of a lease
	out := newTable(colLock, colMemory, colGoroutines,
		column{title: "requests per second", format: "%.0f"}, colRenewals)
	for _, l := range locks {
		c := l.newClient()
		releaseAll(acquireMany(c, leaseWorkers, 0)) // opens the connections
		quiesce()
		goroutinesBefore := runtime.NumGoroutine()
		memoryBefore := liveBytes()

		leases := acquireMany(c, w.leases, interval)
		time.Sleep(interval) // until every lease has been renewed and has reached its full size
		memory := liveBytes() - memoryBefore
		goroutines := float64(runtime.NumGoroutine() - goroutinesBefore)

		requestsBefore := nodes.requests(t, l)
		start := time.Now()
		time.Sleep(interval)
		rate := (nodes.requests(t, l) - requestsBefore) / time.Since(start).Seconds()

		failed := releaseAll(leases)
		n := float64(w.leases)
		out.addRow(l.name, memory/1e6, goroutines/n, rate, rate*interval.Seconds()/n)
		out.noteFailures(l.name, failed, w.leases)
	}
	return out
}

// liveBytes returns the size of the live heap and the goroutine stacks.
func liveBytes() float64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc + stats.StackInuse)
}

// acquireMany acquires n leases evenly over a period, so that their renewals do not come in
// bursts. The entry of a lease that could not be acquired is nil.
func acquireMany(c lockClient, n int, period time.Duration) []releaseFunc {
	leases := make([]releaseFunc, n)
	start := time.Now()
	parallelFor(n, func(i int) {
		due := start.Add(period * time.Duration(i) / time.Duration(n))
		time.Sleep(time.Until(due))
		if release, err := c.lock(context.Background(), numberedKey("order", i)); err == nil {
			leases[i] = release
		}
	})
	return leases
}

// releaseAll returns the number of leases that were lost or never acquired.
func releaseAll(leases []releaseFunc) int {
	var failed atomic.Int64
	parallelFor(len(leases), func(i int) {
		if leases[i] == nil || leases[i](context.Background()) != nil {
			failed.Add(1)
		}
	})
	return int(failed.Load())
}

// leaseWorkers is the number of goroutines that acquire and release the leases.
const leaseWorkers = 20

// parallelFor calls f for every index below n, from leaseWorkers goroutines.
func parallelFor(n int, f func(i int)) {
	var wg sync.WaitGroup
	for first := range leaseWorkers {
		wg.Go(func() {
			for i := first; i < n; i += leaseWorkers {
				f(i)
			}
		})
	}
	wg.Wait()
}
