// Package safety_test runs locks 03 to 07 and the fair lock through faults on real servers.
//
// A test case is a topology and a fault. All locks run on the case's servers at the same time,
// each with its own key, clients and network links. None of the faults loses data, so every lock
// must preserve mutual exclusion and make progress afterwards.
//
// By default a subset runs. To run every case, or to choose some:
//
//	REDISLOCK_LONG=1 go test ./internal/integration/safety-under-faults
//	REDISLOCK_LONG=1 go test -v -run TestFaults/cluster/restart ./internal/integration/safety-under-faults
package safety_test

import (
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9/logging"

	"example.com/redislock/internal/locks"
)

type testCase struct {
	name    string
	start   func(*testing.T) *topology
	inject  func(*testing.T, *topology, workloads)
	inShort bool // also runs without REDISLOCK_LONG
}

// The slowest topologies come first.
var testCases = []testCase{
	{"independent nodes/rolling restart", independentNodes, rollingRestart, true},
	{"independent nodes/restart", independentNodes, restart, false},
	{"independent nodes/killed connections", independentNodes, killConnections, false},
	{"independent nodes/half-open connections", independentNodes, halfOpenConnections, false},
	{"independent nodes/latency", independentNodes, addLatency, true},

	{"cluster/planned failover", cluster, plannedFailover, false},
	{"cluster/slot migration", cluster, migrateSlots, true},
	{"cluster/restart", cluster, restart, false},
	{"cluster/killed connections", cluster, killConnections, false},
	{"cluster/half-open connections", cluster, halfOpenConnections, false},
	{"cluster/latency", cluster, addLatency, false},

	{"sentinel/planned failover", sentinel, plannedFailover, true},
	{"sentinel/restart", sentinel, restart, false},
	{"sentinel/killed connections", sentinel, killConnections, false},
	{"sentinel/half-open connections", sentinel, halfOpenConnections, false},
	{"sentinel/latency", sentinel, addLatency, false},

	{"one address/planned failover", oneAddress, plannedFailover, true},
	{"one address/restart", oneAddress, restart, false},
	{"one address/killed connections", oneAddress, killConnections, true},
	{"one address/half-open connections", oneAddress, halfOpenConnections, false},
	{"one address/latency", oneAddress, addLatency, false},

	{"standalone/restart", standalone, restart, true},
	{"standalone/killed connections", standalone, killConnections, false},
	{"standalone/half-open connections", standalone, halfOpenConnections, true},
	{"standalone/latency", standalone, addLatency, false},
}

// concurrentCases exceeds what t.Parallel allows on a small machine. The cases mostly sleep.
const concurrentCases = 6

func TestMain(m *testing.M) {
	logging.Disable() // go-redis logs every broken connection
	os.Exit(m.Run())
}

// Clients increment a counter under the lock while a fault is injected. No update is lost, fencing
// tokens increase, a held lock stays held, and every client makes progress.
// Covers C1, C2, C3, F3 in docs/faults.md.
func TestFaults(t *testing.T) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, concurrentCases)
	for _, tc := range testCases {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			t.Run(tc.name, tc.run)
		})
	}
	wg.Wait()
}

func (tc testCase) run(t *testing.T) {
	if !tc.inShort && os.Getenv("REDISLOCK_LONG") == "" {
		t.Skip("set REDISLOCK_LONG=1 to run every case")
	}
	topo := tc.start(t)
	var all workloads
	for _, ch := range slices.Concat(locks.All[3:], []locks.Chapter{locks.Fair}) {
		if len(topo.primaries) <= ch.Nodes {
			all = append(all, startWorkload(t, ch, topo))
		}
	}

	all.awaitProgress(2)
	tc.inject(t, topo, all)
	all.awaitProgress(5)

	for _, w := range all {
		w.stopping.Store(true)
	}
	for _, w := range all {
		w.verify()
	}
}
