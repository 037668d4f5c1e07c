package main

import (
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/redistest"
)

const (
	slowNodeDelay = 20 * time.Millisecond
	warmUpCycles  = 20
	// maxBatchTime cuts a batch short when every cycle waits for a timeout.
	maxBatchTime = 300 * time.Millisecond
)

var colKeysLeft = column{title: "keys left per 100 cycles", format: "%.1f"}

// condition is a state of the five nodes and of the network. The last node is always healthy.
type condition struct {
	name  string
	pools []redis.UniversalClient
	hung  servers // stopped during each batch
}

func oneNodeHung(t redistest.T, nodes servers) condition {
	return condition{name: "one hung", pools: nodes.connect(t, loopback), hung: nodes[:1]}
}

func twoNodesSlow(t redistest.T, nodes servers) condition {
	pools := nodes.connect(t, loopback)
	for i := range 2 {
		proxy := redistest.NewProxy(t, nodes[i].Addr())
		proxy.Delay(slowNodeDelay)
		pools[i] = loopback.connect(t, proxy.Addr())
	}
	return condition{name: "two slow", pools: pools}
}

// fiveNodes measures uncontended cycles of the quorum locks under several conditions.
func fiveNodes(t redistest.T, w workload) *table {
	nodes := startServers(t, 5)
	delayed := nodes.connect(t, calibratedNetwork(t, nodes[0].Addr()))
	out := newTable(column{title: "condition: lock"}, colVsRaw, colRequests, colKeysLeft)
	out.notef("Measured round trip in the 0.5 ms rows (median `PING`): %.2f ms.",
		roundTripMillis(t, delayed[0], calibrationPings))
	for _, c := range []condition{
		{name: "0.5 ms", pools: delayed},
		{name: "loopback", pools: nodes.connect(t, loopback)},
		oneNodeHung(t, nodes),
		twoNodesSlow(t, nodes),
	} {
		c.measure(t, nodes, w.fiveNodes, out)
	}
	return out
}

// measure adds one row per quorum lock to out.
func (c condition) measure(t redistest.T, nodes servers, load batchLoad, out *table) {
	raw := &quorumStats{lock: rawLock(c.pools[len(c.pools)-1], callDirectly)}
	stats := []*quorumStats{
		raw,
		{lock: small06(c.pools)},
		{lock: lock06(t, c.pools, defaultTTL)},
		{lock: lock07(t, c.pools)},
		{lock: redsyncLock(c.pools, waitForAll)},
		{lock: redsyncLock(c.pools, failFast)},
	}
	for _, s := range stats {
		warmUp := quorumStats{lock: s.lock}
		warmUp.runBatch(warmUpCycles)
		quiesce()
		nodes.flush(t)
	}

	for i := range interleave(load.rounds, len(stats)) {
		s := stats[i]
		requestsBefore := nodes.requests(t, s.lock)
		c.hung.hang()
		s.runBatch(load.cycles)
		c.hung.resume()
		quiesce()
		s.keysLeft += nodes.leftoverKeys(t, 10*slowNodeDelay)
		s.requests += nodes.requests(t, s.lock) - requestsBefore
		nodes.flush(t)
	}

	out.notef("%s: a raw cycle took %.2f ms.", c.name, median(raw.times))
	for _, s := range stats[1:] { // raw is only the baseline
		name := c.name + ": " + s.lock.name
		cycles := float64(s.cycles)
		out.addRow(name, medianRatio(s.times, raw.times),
			s.requests/cycles, 100*float64(s.keysLeft)/cycles)
		out.noteFailures(name, s.failed, s.cycles)
	}
}

// quorumStats accumulates one lock's batches under one condition.
type quorumStats struct {
	lock                     implementation
	times                    []float64 // mean milliseconds per cycle, per batch
	cycles, failed, keysLeft int
	requests                 float64
}

// runBatch uses a new key for every cycle, so that a late request cannot affect the next one.
func (s *quorumStats) runBatch(maxCycles int) {
	c := s.lock.newClient()
	start := time.Now()
	cycles := 0
	for cycles < maxCycles {
		err := cycle(c.do, numberedKey("order", cycles))
		cycles++
		if err != nil {
			s.failed++ // Continue, or one stall of the machine could fail a whole batch.
		} else if time.Since(start) >= maxBatchTime {
			break
		}
	}
	s.times = append(s.times, millis(time.Since(start))/float64(cycles))
	s.cycles += cycles
}
