package main

import (
	"runtime"

	"example.com/redislock/internal/harness/redistest"
)

var (
	colAllocations = column{title: "allocations", format: "%.0f"}
	colBytesSent   = column{title: "bytes sent", format: "%.0f"}
)

// cycleSamples holds one sample per round, each an average per cycle.
type cycleSamples struct {
	millis, oneCoreMillis        []float64
	allocations, requests, bytes []float64
}

// uncontended measures a cycle on loopback, where a lock's own overhead is most visible.
func uncontended(t redistest.T, w workload) *table {
	nodes := startServers(t, 1)
	locks := singleNodeLocks(t, loopback, nodes[0].Addr())
	clients := warmClients(t, locks)
	cycles := w.uncontended.cycles

	samples := make([]cycleSamples, len(locks))
	for i := range interleave(w.uncontended.rounds, len(locks)) {
		s := &samples[i]
		requestsBefore := nodes.requests(t, locks[i])
		bytesBefore := nodes.bytesReceived(t)
		runtime.GC()
		allocationsBefore := allocations()

		elapsed := cycleMillis(t, clients[i], cycles)

		n := float64(cycles)
		s.allocations = append(s.allocations, (allocations()-allocationsBefore)/n)
		s.bytes = append(s.bytes, (nodes.bytesReceived(t)-bytesBefore)/n)
		s.requests = append(s.requests, (nodes.requests(t, locks[i])-requestsBefore)/n)
		s.millis = append(s.millis, elapsed)

		// With one core for Go, a new goroutine cannot take the server's core.
		cores := runtime.GOMAXPROCS(1)
		runtime.GC()
		s.oneCoreMillis = append(s.oneCoreMillis, cycleMillis(t, clients[i], cycles))
		runtime.GOMAXPROCS(cores)
	}

	raw := samples[0]
	out := newTable(colLock, colVsRaw, column{title: "× raw, one core", format: "%.2f"},
		colAllocations, colRequests, colBytesSent)
	for i, s := range samples {
		out.addRow(locks[i].name,
			medianRatio(s.millis, raw.millis), medianRatio(s.oneCoreMillis, raw.oneCoreMillis),
			median(s.allocations), median(s.requests), median(s.bytes))
	}
	out.notef("A raw cycle took %.0f µs, and %.0f µs on one core.",
		1000*median(raw.millis), 1000*median(raw.oneCoreMillis))
	return out
}

// allocations returns the number of heap allocations since the process started.
func allocations() float64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return float64(stats.Mallocs)
}
