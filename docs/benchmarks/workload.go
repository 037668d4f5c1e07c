package main

import (
	"iter"
	"math/rand/v2"
	"runtime"
	"strconv"
	"time"
)

// workload sets the size of every benchmark.
type workload struct {
	latency, uncontended, fiveNodes batchLoad
	throughput, contended           concurrentLoad
	handover                        concurrentLoad // duration is the mean hold time
	leases                          int
	leaseTTL                        time.Duration
}

// batchLoad is a number of sequential acquire-release cycles per round.
type batchLoad struct {
	rounds, cycles int
}

// concurrentLoad is a number of workers that run for some time per round.
type concurrentLoad struct {
	rounds, workers int
	duration        time.Duration
}

var fullWorkload = workload{
	latency:     batchLoad{rounds: 25, cycles: 50},
	uncontended: batchLoad{rounds: 20, cycles: 200},
	fiveNodes:   batchLoad{rounds: 11, cycles: 50},
	throughput:  concurrentLoad{rounds: 21, workers: 64, duration: 250 * time.Millisecond},
	contended:   concurrentLoad{rounds: 5, workers: 32, duration: 1500 * time.Millisecond},
	handover:    concurrentLoad{rounds: 8, workers: 30, duration: 200 * time.Millisecond},
	leases:      10_000,
	leaseTTL:    18 * time.Second,
}

// quickWorkload is enough to check the counts. Its timings are meaningless.
var quickWorkload = workload{
	latency:     batchLoad{rounds: 2, cycles: 5},
	uncontended: batchLoad{rounds: 2, cycles: 5},
	fiveNodes:   batchLoad{rounds: 1, cycles: 3},
	throughput:  concurrentLoad{rounds: 1, workers: 4, duration: 20 * time.Millisecond},
	contended:   concurrentLoad{rounds: 1, workers: 4, duration: 300 * time.Millisecond},
	handover:    concurrentLoad{rounds: 1, workers: 2, duration: 20 * time.Millisecond},
	leases:      20,
	leaseTTL:    4500 * time.Millisecond,
}

// interleave yields every index below n once per round, in a new random order each time, so that
// background load affects all locks alike.
func interleave(rounds, n int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for range rounds {
			for _, i := range rand.Perm(n) {
				if !yield(i) {
					return
				}
			}
		}
	}
}

// quiesce waits until the number of goroutines is stable, so that one lock's background work is
// not charged to the next.
func quiesce() {
	// Together, the polls outlast a request to a slow node.
	const pollInterval, wantStablePolls = slowNodeDelay / 4, 10
	deadline := time.Now().Add(maxWait)
	count := runtime.NumGoroutine()
	stablePolls := 0
	for stablePolls < wantStablePolls && time.Now().Before(deadline) {
		time.Sleep(pollInterval)
		if now := runtime.NumGoroutine(); now != count {
			count = now
			stablePolls = 0
		}
		stablePolls++
	}
}

func numberedKey(prefix string, n int) string {
	return prefix + ":" + strconv.Itoa(n)
}
