package main

import "fmt"

// target is a bound on one cell of a benchmark's table.
type target struct {
	description string
	benchmark   string
	row         string
	column      column
	relativeTo  string // if set, the cell is divided by the same column of this row
	bound       bound
}

type bound struct {
	limit   float64
	minimum bool // otherwise limit is a maximum
}

func atMost(limit float64) bound  { return bound{limit: limit} }
func atLeast(limit float64) bound { return bound{limit: limit, minimum: true} }

// metBy compares without rounding. NaN, a missing measurement, meets no bound.
func (b bound) metBy(value float64) bool {
	if b.minimum {
		return value >= b.limit
	}
	return value <= b.limit
}

func (b bound) String() string {
	if b.minimum {
		return fmt.Sprintf("≥ %g", b.limit)
	}
	return fmt.Sprintf("≤ %g", b.limit)
}

var targets = []target{
	latencyTarget("03"),
	latencyTarget("04"),
	latencyTarget("05"),
	latencyTarget("fair"),
	{
		description: "04: throughput on distinct keys, × redsync",
		benchmark:   "throughput",
		row:         "04",
		column:      colVsRaw,
		relativeTo:  "redsync",
		bound:       atLeast(1),
	},
	{
		description: "06: cycle on five nodes at 0.5 ms, × redsync with fail-fast",
		benchmark:   "fivenodes",
		row:         "0.5 ms: 06",
		column:      colVsRaw,
		relativeTo:  "0.5 ms: redsync, fail-fast",
		bound:       atMost(1.1),
	},
	{
		description: "06: keys left on five nodes at 0.5 ms, per 100 cycles",
		benchmark:   "fivenodes",
		row:         "0.5 ms: 06",
		column:      colKeysLeft,
		bound:       atMost(0),
	},
	{
		description: "04: memory for 10,000 held leases, MB",
		benchmark:   "held",
		row:         "04",
		column:      colMemory,
		bound:       atMost(100),
	},
	fairnessTarget("Jain's index", colJain, atLeast(0.99)),
	fairnessTarget("p99 wait, × an ideal queue", colVsIdealQueue, atMost(2)),
	fairnessTarget("throughput, × a single worker", colVsSingleWorker, atLeast(0.75)),
}

func latencyTarget(name string) target {
	return target{
		description: name + ": cycle at 0.5 ms, × raw",
		benchmark:   "latency",
		row:         name,
		column:      colVsRaw,
		bound:       atMost(1.15),
	}
}

func fairnessTarget(measure string, col column, b bound) target {
	return target{
		description: "fair, contended: " + measure,
		benchmark:   "contended",
		row:         "fair",
		column:      col,
		bound:       b,
	}
}

// targetTable judges every target whose benchmark has run.
func targetTable(tables results) *table {
	out := newTable(column{title: "measure"}, column{title: "result", format: "%.3f"},
		column{title: "target"}, column{title: "verdict"})
	for _, target := range targets {
		source := tables[target.benchmark]
		if source == nil {
			continue
		}
		value := source.value(target.row, target.column)
		if target.relativeTo != "" {
			value /= source.value(target.relativeTo, target.column)
		}
		verdict := "**missed**"
		if target.bound.metBy(value) {
			verdict = "met"
		}
		out.addRow(target.description, value, target.bound.String(), verdict)
	}
	return out
}

// headlineTable summarises the latency, throughput and contended benchmarks.
func headlineTable(tables results) *table {
	out := newTable(colLock,
		column{title: "acquire + release at 0.5 ms RTT", format: "%.2f ms"},
		column{title: "throughput, distinct keys", format: "%.0f/s"},
		column{title: "p99 wait, one hot key", format: "%.0f ms"})
	for _, name := range []string{"03", "04", "fair", "redsync", "bsm/redislock", "rueidislock"} {
		out.addRow(name,
			tables["latency"].value(name, colCycle),
			tables["throughput"].value(name, colCycleRate),
			tables["contended"].value(name, colWaitP99))
	}
	return out
}
