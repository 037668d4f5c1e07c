package main

// headlineTable summarises the latency, throughput and contended benchmarks.
func headlineTable(tables results) *table {
	out := newTable(colLock,
		column{title: "acquire + release at 0.5 ms RTT", format: "%.2f ms"},
		column{title: "throughput, distinct keys", format: "%.0f/s"},
		column{title: "p99 wait, one hot key", format: "%.0f ms"})
	for _, name := range []string{
		"03 production", "04 lock.go", "04 production", "fair",
		"redsync", "bsm/redislock", "rueidislock",
	} {
		out.addRow(name,
			tables["latency"].value(name, colCycle),
			tables["throughput"].value(name, colCycleRate),
			tables["contended"].value(name, colWaitP99))
	}
	return out
}
