// Package safety_test runs locks 03 to 07, small and production, and the fair lock through faults
// on real servers.
//
// A test case is a topology and a fault. The servers have TLS and the ACL rules of
// docs/production.md, and the clients have that page's settings. All locks run on the case's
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
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9/logging"

	"example.com/redislock/internal/locks"
	"example.com/redislock/internal/redistest"
)

// fault is something that happens to a topology while the workloads run. None loses data.
type fault struct {
	name string

	// inject also verifies that the fault fired, so that a case cannot pass vacuously.
	inject func(*testing.T, *topology, workloads)

	holderTTL time.Duration // of the quiet holders

	// needsSettings means that go-redis's defaults may lose the lock.
	needsSettings bool
}

// The quiet holders' TTL is short, so that their renewals meet the fault. But two thirds of it must
// outlast any outage, also on a busy machine.
const (
	shortTTL  = 9 * time.Second
	mediumTTL = 15 * time.Second
	longTTL   = 30 * time.Second
)

var (
	failover        = fault{name: "planned failover", inject: plannedFailover, holderTTL: longTTL}
	slotMigration   = fault{name: "slot migration", inject: migrateSlots, holderTTL: shortTTL}
	restart         = fault{name: "restart", inject: restartAll, holderTTL: mediumTTL}
	rollingRestart  = fault{name: "rolling restart", inject: restartOneByOne, holderTTL: longTTL}
	majorityDown    = fault{name: "majority down", inject: stopMajority, holderTTL: mediumTTL}
	stall           = fault{name: "stall", inject: stallServers, holderTTL: mediumTTL}
	rotatedPassword = fault{name: "rotated password", inject: rotatePassword, holderTTL: shortTTL}

	killedConns   = fault{name: "killed connections", inject: killConnections, holderTTL: mediumTTL}
	halfOpenConns = fault{name: "half-open connections", inject: halfOpen, holderTTL: longTTL}
	latency       = fault{name: "latency", inject: addLatency, holderTTL: mediumTTL}
	slowReplies   = fault{name: "slow replies", inject: slowDownReplies, holderTTL: mediumTTL}

	hungSentinel  = fault{name: "hung Sentinel", inject: hangSentinel, holderTTL: shortTTL}
	sentinelsDown = fault{name: "all Sentinels down", inject: stopSentinels, holderTTL: shortTTL}
	hungMachine   = fault{
		name:          "hung primary and Sentinel",
		inject:        hangPrimaryAndSentinel,
		holderTTL:     longTTL,
		needsSettings: true,
	}
)

// matrix lists the faults for each topology, the slowest first.
var matrix = []struct {
	name       string
	start      func(*testing.T, redistest.Config) *topology
	config     redistest.Config
	faults     []fault
	longFaults []fault // these run only with REDISLOCK_LONG
}{
	{
		name:       "independent nodes",
		start:      independentNodes,
		config:     managed(),
		faults:     []fault{rollingRestart, majorityDown},
		longFaults: []fault{slowReplies, stall, restart, killedConns, halfOpenConns, latency},
	},
	{
		name:       "sentinel without TLS",
		start:      sentinel,
		config:     withoutTLS(managed()),
		longFaults: []fault{hungMachine},
	},
	{
		name:   "sentinel",
		start:  sentinel,
		config: managed(),
		faults: []fault{failover, hungSentinel},
		longFaults: []fault{
			hungMachine, slowReplies, sentinelsDown, rotatedPassword, stall,
			restart, killedConns, halfOpenConns, latency,
		},
	},
	{
		name:       "cluster",
		start:      cluster,
		config:     managed(),
		faults:     []fault{slotMigration},
		longFaults: []fault{failover, restart, killedConns, halfOpenConns, latency},
	},
	{
		name:       "one address",
		start:      oneAddress,
		config:     managed(),
		faults:     []fault{failover},
		longFaults: []fault{killedConns},
	},
	{
		name:       "standalone",
		start:      standalone,
		config:     managed(),
		faults:     []fault{restart},
		longFaults: []fault{slowReplies, stall, rotatedPassword, latency},
	},
	{
		name:       "standalone without TLS",
		start:      standalone,
		config:     withoutTLS(managed()),
		faults:     []fault{halfOpenConns},
		longFaults: []fault{restart, killedConns},
	},
	{
		name:       "auto-pipelining",
		start:      autoPipelined,
		config:     managed(),
		faults:     []fault{killedConns},
		longFaults: []fault{stall, halfOpenConns},
	},
}

// testedLocks are the locks that claim to be safe under these faults.
var testedLocks = []locks.Chapter{
	locks.SafeRelease, locks.Watchdog, locks.Fair, locks.Reentrant, locks.Redlock, locks.Fenced,
	locks.SafeRelease.Small(), locks.Watchdog.Small(), locks.Reentrant.Small(),
	locks.Redlock.Small(), locks.Fenced.Small(),
}

// concurrentCases exceeds what t.Parallel allows on a small machine. The cases mostly sleep.
const concurrentCases = 9

// startUps limits how many cases open their connections at once. With too many TLS handshakes they
// time out and are repeated, and a small machine never recovers.
var startUps = make(chan struct{}, 2)

func TestMain(m *testing.M) {
	logging.Disable() // go-redis logs every broken connection
	os.Exit(m.Run())
}

// Clients increment a counter under the lock while a fault is injected. No update is lost, fencing
// tokens increase, and every client makes progress. A held lock stays held, with the recommended
// settings and, as long as a healthy primary is within their reach, with go-redis's defaults.
// Covers C1, C2, C3, F3 in docs/faults.md.
func TestLocksStaySafe(t *testing.T) {
	t.Parallel()
	var wg sync.WaitGroup
	slots := make(chan struct{}, concurrentCases)
	for _, row := range matrix {
		for i, fault := range slices.Concat(row.faults, row.longFaults) {
			slots <- struct{}{}
			wg.Go(func() {
				defer func() { <-slots }()
				t.Run(row.name+"/"+fault.name, func(t *testing.T) {
					if i >= len(row.faults) {
						skipUnlessLong(t)
					}
					testFault(t, row.start(t, row.config), fault)
				})
			})
		}
	}
	wg.Wait()
}

func testFault(t *testing.T, topo *topology, fault fault) {
	all := startWorkloads(t, topo, fault.holderTTL)
	all.awaitProgress(2)
	fault.inject(t, topo, all)
	injected := time.Now()
	all.awaitProgress(5)

	all.each(func(w *workload) {
		w.verifyClients()
		w.verifyQuietHolders(fault, injected)
	})
	topo.verifyPermissions(t)
}

func startWorkloads(t *testing.T, topo *topology, holderTTL time.Duration) workloads {
	startUps <- struct{}{}
	defer func() { <-startUps }()
	var all workloads
	for _, ch := range topo.usableLocks() {
		w := startWorkload(t, ch, topo)
		w.startQuietHolders(topo, holderTTL)
		all = append(all, w)
	}
	return all
}

func skipUnlessLong(t *testing.T) {
	if os.Getenv("REDISLOCK_LONG") == "" {
		t.Skip("set REDISLOCK_LONG=1 to run every case")
	}
}
