package main

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

// workTime is the length of the critical section.
const workTime = time.Millisecond

var (
	colVsSingleWorker = column{title: "throughput, × single worker", format: "%.2f"}
	colWaitP50        = column{title: "wait p50, ms", format: "%.1f"}
	colWaitP99        = column{title: "p99", format: "%.0f"}
	colVsIdealQueue   = column{title: "p99, × ideal queue", format: "%.1f"}
	colJain           = column{title: "Jain's index", format: "%.3f"}
)

// contended measures throughput, waiting time and fairness when all workers want the same lock.
func contended(t redistest.T, w workload) *table {
	nodes := startServers(t, 5)
	pools := nodes.connect(t, loopback)
	rdb, addr := pools[0], nodes[0].Addr()
	locks := []implementation{
		lock03(rdb),
		lock03ShortBackoff(rdb),
		small04(rdb),
		lock04(rdb, defaultTTL),
		fairLock(t, addr),
		withSharedClient(fairLock(t, addr)),
		lock05(rdb, defaultTTL),
		redsyncLock(pools[:1], waitForAll),
		bsmLock(rdb),
		rueidisLock(t, loopback, addr, defaultTTL),
		withSharedClient(rueidisLock(t, loopback, addr, defaultTTL)),
		lock06(t, pools, defaultTTL).variant("five nodes"),
		lock07(t, pools).variant("five nodes"),
		redsyncLock(pools, failFast).variant("five nodes"),
	}
	load := w.contended
	clients := make([][]lockClient, len(locks))
	for i, l := range locks {
		for range load.workers {
			clients[i] = append(clients[i], l.newClient())
		}
		var warmUp contentionStats // opens connections and subscriptions
		warmUp.runRound(t, numberedKey("warm-up", i), clients[i], load.duration/20)
	}

	singleWorker := []lockClient{rawLock(rdb, callDirectly).newClient()}
	var baseline contentionStats
	stats := make([]contentionStats, len(locks))
	turn := 0 // every turn uses new keys, in case a cancelled acquire left one behind
	for i := range interleave(load.rounds, len(locks)) {
		turn++
		baseline.runRound(t, numberedKey("single", turn), singleWorker, load.duration/10)
		requestsBefore := nodes.requests(t, locks[i])
		stats[i].runRound(t, numberedKey("hot", turn), clients[i], load.duration)
		quiesce()
		stats[i].requests += nodes.requests(t, locks[i]) - requestsBefore
	}

	// In an ideal queue, a worker waits for one single-worker cycle of each other worker.
	singleRate := mean(baseline.rates)
	idealWaitMillis := 1000 * float64(load.workers-1) / singleRate

	out := newTable(colLock, colVsSingleWorker, colRequests,
		colWaitP50, colWaitP99, colMax, colVsIdealQueue, colJain)
	out.notef("A single worker ran %.0f cycles per second, so an ideal queue's wait is %.0f ms.",
		singleRate, idealWaitMillis)
	for i, s := range stats {
		p99 := quantile(s.waits, 0.99)
		out.addRow(locks[i].name, mean(s.rates)/singleRate, s.requests/float64(s.acquired),
			median(s.waits), p99, quantile(s.waits, 1), p99/idealWaitMillis, median(s.fairness))
		out.noteFailures(locks[i].name, s.failed, s.failed+s.acquired)
	}
	return out
}

// withSharedClient makes all workers use one client, as goroutines of one process would.
func withSharedClient(l implementation) implementation {
	return lockWithOneClient(l.name, l.newClient(), l.countedCommands).variant("shared client")
}

// contentionStats accumulates one lock's rounds.
type contentionStats struct {
	rates            []float64 // acquisitions per second, per round
	fairness         []float64 // Jain's index of the workers' acquisitions, per round
	waits            []float64 // milliseconds, per call
	acquired, failed int
	requests         float64
}

// runRound lets the clients compete for key for d, and adds the outcome to s.
func (s *contentionStats) runRound(
	t redistest.T, key string, clients []lockClient, d time.Duration,
) {
	// A deadline, unlike cancellation, would break the connections of requests in flight.
	ctx, cancel := context.WithCancel(context.Background())
	section := &criticalSection{t: t}
	workers := make([]workerStats, len(clients))
	var wg sync.WaitGroup
	start := time.Now()
	for i, c := range clients {
		wg.Go(func() { workers[i] = compete(ctx, c, key, section) })
	}
	time.Sleep(d)
	// A loaded machine can stall for the whole of a short round.
	for !section.everEntered.Load() && time.Since(start) < maxWait {
		time.Sleep(time.Millisecond)
	}
	elapsed := time.Since(start)
	cancel()
	wg.Wait()

	var shares []float64
	for _, worker := range workers {
		shares = append(shares, float64(worker.acquired))
		s.waits = append(s.waits, worker.waits...)
		s.acquired += worker.acquired
		s.failed += worker.failed
	}
	s.rates = append(s.rates, sum(shares)/elapsed.Seconds())
	s.fairness = append(s.fairness, jainIndex(shares))
}

type workerStats struct {
	waits            []float64
	acquired, failed int
}

// compete acquires, works and releases until ctx is cancelled. The last, unfinished wait is
// recorded too; otherwise a starved worker would not appear in the percentiles.
func compete(ctx context.Context, c lockClient, key string, section *criticalSection) workerStats {
	var stats workerStats
	for ctx.Err() == nil {
		start := time.Now()
		entered := false
		err := c.do(ctx, key, func(context.Context) error {
			entered = true
			stats.waits = append(stats.waits, millis(time.Since(start)))
			if ctx.Err() == nil {
				stats.acquired++
				section.run()
			}
			return nil
		})
		if !entered {
			stats.waits = append(stats.waits, millis(time.Since(start)))
		}
		roundEnded := !entered && ctx.Err() != nil
		if err != nil && !roundEnded {
			stats.failed++
		}
	}
	return stats
}

// criticalSection simulates work and checks mutual exclusion.
type criticalSection struct {
	t           redistest.T
	occupants   atomic.Int32
	everEntered atomic.Bool
}

func (c *criticalSection) run() {
	c.everEntered.Store(true)
	occupants := c.occupants.Add(1)
	defer c.occupants.Add(-1)
	if occupants > 1 {
		c.t.Errorf("mutual exclusion violated")
	}
	// Spin, because the real length of so short a sleep depends on the process's network activity.
	for start := time.Now(); time.Since(start) < workTime; {
	}
}
