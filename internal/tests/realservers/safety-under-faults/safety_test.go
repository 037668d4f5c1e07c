// Package safety_test runs locks 03 to 07, small and production, and the fair lock through faults
// on real servers.
//
// A test case is a topology and a fault. The servers have TLS and the ACL rules of
// docs/redis-setup.md, and the clients have that page's settings. All locks run on the case's
// servers at the same time, each with its own keys, clients and network links: a workload of
// contending clients, and quiet holders that send nothing but renewals.
//
// By default a subset runs. To run every case, or to choose some, in this directory:
//
//	REDISLOCK_LONG=1 go test
//	REDISLOCK_LONG=1 go test -v -run TestLocksStaySafe/cluster/restart
package safety_test

import (
	"os"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

// testedLocks are the locks that claim to be safe under these faults.
var testedLocks = []locks.Chapter{
	locks.Production03, locks.Production04, locks.Fair,
	locks.Production05, locks.Production06, locks.Production07,
	locks.Small03, locks.Small04, locks.Small05,
	locks.Small06, locks.Small07,
}

// concurrentCases exceeds what t.Parallel allows on a small machine. The cases mostly sleep.
func concurrentCases() int {
	if sim.RaceDetector {
		return 4 // With more, a busy machine takes so long to reconnect that leases expire.
	}
	return 9
}

// startUps limits how many cases open their connections at once. With too many TLS handshakes they
// time out and are repeated, and a small machine never recovers.
var startUps = make(chan struct{}, 2)

func TestMain(m *testing.M) {
	logging.Disable() // go-redis logs every broken connection
	os.Exit(m.Run())
}

// Clients increment a counter under the lock while a fault is injected. No update is lost, fencing
// tokens increase, and every client makes progress. A held lock stays held, with the recommended
// settings and, as long as a healthy primary is within their reach, with go-redis's defaults. With
// a silent connection, a failing proxy or a slow node, a production lock leaves no key behind. The
// owner of a reentrant lock keeps nesting it, and the outer hold survives.
// Covers C1, C2, C3, C11, C12, F3 in docs/faults.md.
func TestLocksStaySafe(t *testing.T) {
	needManagedServers(t)
	t.Parallel()
	var wg sync.WaitGroup
	slots := make(chan struct{}, concurrentCases())
	for _, tc := range testCases() {
		if tc.isLong && !testenv.Long() {
			t.Run(tc.name, testenv.SkipUnlessLong)
			continue
		}
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			t.Run(tc.name, func(t *testing.T) { testFault(t, tc.start(t), tc.fault) })
		})
	}
	wg.Wait()
}

func testFault(t *testing.T, topo *topology, fault fault) {
	topo.needsSettings = fault.needsSettings
	all := startWorkloads(t, topo, fault)
	all.awaitProgress(2)
	fault.inject(t, topo, all)
	injected := time.Now()
	all.awaitProgress(5)

	all.each(func(w *workload) {
		w.awaitNesting()
		w.verifyClients()
		w.verifyQuietHolders(fault, injected)
	})
	topo.verifyPermissions(t)
}

func startWorkloads(t *testing.T, topo *topology, f fault) workloads {
	startUps <- struct{}{}
	defer func() { <-startUps }()
	var all workloads
	for _, ch := range topo.usableLocks() {
		w := startWorkload(t, ch, topo)
		w.startQuietHolders(topo, f)
		all = append(all, w)
	}
	return all
}
