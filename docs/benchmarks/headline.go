package main

// headlineTable summarises the latency, throughput and contended benchmarks. It shows ratios,
// which vary less from run to run than times do.
func headlineTable(tables results) *table {
	out := newTable(colLock,
		column{title: "latency at 0.5 ms RTT, × raw", format: "%.2f"},
		column{title: "throughput on distinct keys, × raw", format: "%.2f"},
		column{title: "p99 wait on one hot key, × ideal queue", format: "%.1f"})
	for _, name := range []string{
		"03 production", "04 lock.go", "04 production", "fair",
		"redsync", "bsm/redislock", "rueidislock",
	} {
		out.addRow(name,
			tables["latency"].value(name, colVsRaw),
			tables["throughput"].value(name, colVsRaw),
			tables["contended"].value(name, colVsIdealQueue))
	}
	return out
}
