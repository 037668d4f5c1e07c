package main

import "example.com/redislock/internal/harness/redistest"

// latency measures an uncontended cycle at a realistic round-trip time.
func latency(t redistest.T, w workload) *table {
	addr := startServers(t, 1)[0].Addr()
	net := calibratedNetwork(t, addr)
	probe := net.connect(t, addr)
	locks := singleNodeLocks(t, net, addr)
	clients := warmClients(t, locks)

	const pingsPerSample = 5
	times := make([][]float64, len(locks))
	var roundTrips []float64
	for i := range interleave(w.latency.rounds, len(locks)) {
		roundTrips = append(roundTrips, roundTripMillis(t, probe, pingsPerSample))
		times[i] = append(times[i], cycleMillis(t, clients[i], w.latency.cycles))
	}

	out := newTable(colLock, colVsRaw)
	raw := times[0]
	for i, l := range locks {
		out.addRow(l.name, medianRatio(times[i], raw))
	}
	out.notef("A raw cycle took %.2f ms. Measured round trip (median `PING`): %.2f ms.",
		median(raw), median(roundTrips))
	return out
}
