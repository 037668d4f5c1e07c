package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

var (
	colGapP50      = column{title: "p50, ms", format: "%.1f"}
	colGapP90      = column{title: "p90", format: "%.0f"}
	colMedianVsRaw = column{title: "p50, × raw", format: "%.0f"}
)

// handover measures the time from a holder's release until a waiting client has the lock.
func handover(t redistest.T, w workload) *table {
	nodes := startServers(t, 5)
	pools := nodes.connect(t, loopback)
	rdb, addr := pools[0], nodes[0].Addr()
	locks := []implementation{
		lock03(rdb),
		lock03ShortBackoff(rdb),
		lock04(rdb, defaultTTL),
		fairLock(t, addr),
		lock05(rdb, defaultTTL),
		redsyncLock(pools[:1], waitForAll),
		bsmLock(rdb),
		rueidisLock(t, loopback, addr, defaultTTL),
		lock06(t, pools, defaultTTL).variant("five nodes"),
		lock07(t, pools).variant("five nodes"),
		redsyncLock(pools, waitForAll).variant("five nodes"),
	}
	pairs := make([]clientPair, len(locks))
	for i, l := range locks {
		pairs[i] = clientPair{holder: l.newClient(), waiter: l.newClient()}
	}

	const rawCycles = 10 // per sample of the baseline
	raw := rawLock(rdb, callDirectly).newClient()
	var rawTimes []float64
	gaps := make([][]float64, len(locks))
	requests := make([]float64, len(locks))
	for i := range interleave(w.handover.rounds, len(locks)) {
		rawTimes = append(rawTimes, cycleMillis(t, raw, rawCycles))
		requestsBefore := nodes.requests(t, locks[i])
		gaps[i] = append(gaps[i], pairs[i].runRound(locks[i].name, w.handover)...)
		quiesce()
		requests[i] += nodes.requests(t, locks[i]) - requestsBefore
	}

	total := w.handover.rounds * w.handover.workers
	out := newTable(colLock, colGapP50, colGapP90, colMax, colMedianVsRaw, colRequests)
	for i, g := range gaps {
		out.addRow(locks[i].name, median(g), quantile(g, 0.9), quantile(g, 1),
			median(g)/median(rawTimes), requests[i]/float64(total))
		out.noteFailures(locks[i].name, total-len(g), total)
	}
	return out
}

type clientPair struct {
	holder, waiter lockClient
}

// runRound runs concurrent handovers on distinct keys, and returns the gaps of the successful
// ones in milliseconds.
func (p clientPair) runRound(keyPrefix string, load concurrentLoad) []float64 {
	var (
		mu   sync.Mutex
		gaps []float64
		wg   sync.WaitGroup
	)
	for i := range load.workers {
		wg.Go(func() {
			// A random hold time keeps the release out of phase with the waiter's backoff.
			hold := load.duration/2 + rand.N(load.duration)
			gap, err := p.handOver(numberedKey(keyPrefix, i), hold)
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			gaps = append(gaps, millis(gap))
		})
	}
	wg.Wait()
	return gaps
}

// handOver holds key for a while, and returns the gap between its release and the waiter's acquire.
func (p clientPair) handOver(key string, hold time.Duration) (time.Duration, error) {
	ctx := context.Background()
	release, err := p.holder.lock(ctx, key)
	if err != nil {
		return 0, err
	}
	var acquiredAt time.Time
	waiterDone := make(chan error, 1)
	go func() {
		release, err := p.waiter.lock(ctx, key)
		acquiredAt = time.Now()
		if err == nil {
			err = release(ctx)
		}
		waiterDone <- err
	}()
	time.Sleep(hold)
	releasedAt := time.Now()
	holderErr := release(ctx)
	waiterErr := <-waiterDone
	return acquiredAt.Sub(releasedAt), errors.Join(holderErr, waiterErr)
}
