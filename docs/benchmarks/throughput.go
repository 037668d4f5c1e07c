package main

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

// throughputStats accumulates one lock's rounds.
type throughputStats struct {
	rates             []float64 // cycles per second, per round
	completed, failed int
	requests          float64
}

// throughput measures how many cycles one client completes when every goroutine has its own key.
func throughput(t redistest.T, w workload) *table {
	nodes := startServers(t, 1)
	locks := singleNodeLocks(t, loopback, nodes[0].Addr())
	clients := warmClients(t, locks)
	load := w.throughput
	for _, c := range clients {
		saturate(c, load.workers, load.duration/4) // fills the connection pool
	}

	stats := make([]throughputStats, len(locks))
	for i := range interleave(load.rounds, len(locks)) {
		nodes.flush(t) // a key left by a failed cycle must not block the next lock
		requestsBefore := nodes.requests(t, locks[i])
		runtime.GC()
		start := time.Now()
		completed, failed := saturate(clients[i], load.workers, load.duration)

		s := &stats[i]
		s.rates = append(s.rates, float64(completed)/time.Since(start).Seconds())
		s.completed += completed
		s.failed += failed
		s.requests += nodes.requests(t, locks[i]) - requestsBefore
	}

	raw := stats[0]
	out := newTable(colLock, colVsRaw, colRequests)
	out.notef("Raw ran %.0f cycles per second.", median(raw.rates))
	for i, s := range stats {
		out.addRow(locks[i].name, medianRatio(s.rates, raw.rates), s.requests/float64(s.completed))
		out.noteFailures(locks[i].name, s.failed, s.failed+s.completed)
	}
	return out
}

// saturate runs cycles on distinct keys for d. Every worker runs at least one.
func saturate(c lockClient, workers int, d time.Duration) (completed, failed int) {
	deadline := time.Now().Add(d)
	var successes, failures atomic.Int64
	var wg sync.WaitGroup
	for worker := range workers {
		key := numberedKey("order", worker)
		wg.Go(func() {
			for {
				if err := cycle(c.tryDo, key); err != nil {
					failures.Add(1)
				} else {
					successes.Add(1)
				}
				if time.Now().After(deadline) {
					return
				}
			}
		})
	}
	wg.Wait()
	return int(successes.Load()), int(failures.Load())
}
