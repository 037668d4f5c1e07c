// Package safety_test runs locks 03 to 07, small and production, and the fair lock through faults
// on real servers.
//
// A test case is a topology and a fault. All locks run on the case's servers at the same time,
// each with its own key, clients and network links. None of the faults loses data, so every lock
// must preserve mutual exclusion and make progress afterwards.
//
// By default a subset runs. To run every case, or to choose some, in this directory:
//
//	REDISLOCK_LONG=1 go test
//	REDISLOCK_LONG=1 go test -v -run TestLocksStaySafe/cluster/restart
package safety_test

import (
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9/logging"

	"example.com/redislock/internal/locks"
)

// fault is something that happens to a topology while the workloads run.
type fault struct {
	name   string
	inject func(*testing.T, *topology, workloads)
}

var (
	failover       = fault{"planned failover", plannedFailover}
	slotMigration  = fault{"slot migration", migrateSlots}
	restart        = fault{"restart", restartAll}
	rollingRestart = fault{"rolling restart", restartOneByOne}
	killedConns    = fault{"killed connections", killConnections}
	halfOpenConns  = fault{"half-open connections", halfOpenConnections}
	latency        = fault{"latency", addLatency}
)

// matrix lists the faults for each topology. The slowest topologies come first.
var matrix = []struct {
	name       string
	start      func(*testing.T) *topology
	faults     []fault
	longFaults []fault // these run only with REDISLOCK_LONG
}{
	{
		name:       "independent nodes",
		start:      independentNodes,
		faults:     []fault{rollingRestart, latency},
		longFaults: []fault{restart, killedConns, halfOpenConns},
	},
	{
		name:       "cluster",
		start:      cluster,
		faults:     []fault{slotMigration},
		longFaults: []fault{failover, restart, killedConns, halfOpenConns, latency},
	},
	{
		name:       "sentinel",
		start:      sentinel,
		faults:     []fault{failover},
		longFaults: []fault{restart, killedConns, halfOpenConns, latency},
	},
	{
		name:       "one address",
		start:      oneAddress,
		faults:     []fault{failover, killedConns},
		longFaults: []fault{restart, halfOpenConns, latency},
	},
	{
		name:       "standalone",
		start:      standalone,
		faults:     []fault{restart, halfOpenConns},
		longFaults: []fault{killedConns, latency},
	},
}

// testedLocks are the locks that claim to be safe under these faults.
var testedLocks = []locks.Chapter{
	locks.SafeRelease, locks.Watchdog, locks.Fair, locks.Reentrant, locks.Redlock, locks.Fenced,
	locks.SafeRelease.Small(), locks.Watchdog.Small(), locks.Reentrant.Small(),
	locks.Redlock.Small(), locks.Fenced.Small(),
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
func TestLocksStaySafe(t *testing.T) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, concurrentCases)
	for _, row := range matrix {
		for i, fault := range slices.Concat(row.faults, row.longFaults) {
			slots <- struct{}{}
			wg.Go(func() {
				defer func() { <-slots }()
				t.Run(row.name+"/"+fault.name, func(t *testing.T) {
					isLong := i >= len(row.faults)
					if isLong && os.Getenv("REDISLOCK_LONG") == "" {
						t.Skip("set REDISLOCK_LONG=1 to run every case")
					}
					testFault(t, row.start(t), fault)
				})
			})
		}
	}
	wg.Wait()
}

func testFault(t *testing.T, topo *topology, fault fault) {
	var all workloads
	for _, ch := range testedLocks {
		if len(topo.primaries) <= ch.Nodes { // only a quorum lock can use independent nodes
			all = append(all, startWorkload(t, ch, topo))
		}
	}

	all.awaitProgress(2)
	fault.inject(t, topo, all)
	all.awaitProgress(5)

	for _, w := range all {
		w.stopping.Store(true)
	}
	for _, w := range all {
		w.verify()
	}
}
