package safety_test

import (
	"slices"
	"testing"
	"time"

	"example.com/redislock/internal/harness/redistest"
)

// fault is something that happens to a topology while the workloads run. None loses data.
type fault struct {
	name string

	// inject also verifies that the fault fired, so that a case cannot pass vacuously.
	inject func(*testing.T, *topology, workloads)

	holderTTL  time.Duration // of the quiet holders
	renewEvery time.Duration // of the quiet holders; 0 for a third of their TTL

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

	killedConns   = fault{name: "killed connections", inject: killConnections, holderTTL: longTTL}
	halfOpenConns = fault{name: "half-open connections", inject: halfOpen, holderTTL: longTTL}
	silentConn    = fault{name: "one silent connection", inject: silenceOneConn, holderTTL: longTTL}
	proxyErrors   = fault{name: "proxy errors", inject: failInProxy, holderTTL: mediumTTL}
	slowNode      = fault{name: "one slow node", inject: slowDownOneNode, holderTTL: mediumTTL}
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

	// The stall outlasts the ReadTimeout of the Sentinel settings, so many clients reconnect. On a
	// busy machine, their TLS handshakes can more than double the outage.
	stallWithReconnects = fault{
		name:       "stall",
		inject:     stallServers,
		holderTTL:  longTTL,
		renewEvery: 5 * time.Second, // at a third of the TTL, renewals would often miss the stall
	}
)

// matrix lists the faults for each topology.
var matrix = []struct {
	name       string
	start      func(*testing.T, redistest.Config) *topology
	config     redistest.Config
	faults     []fault
	longFaults []fault // these run only with REDISLOCK_LONG
}{
	{
		name:   "independent nodes",
		start:  independentNodes,
		config: managed(),
		faults: []fault{rollingRestart, majorityDown},
		longFaults: []fault{
			slowReplies, stall, restart, killedConns, halfOpenConns, latency, silentConn, slowNode,
		},
	},
	{
		name:       "independent nodes without TLS",
		start:      independentNodes,
		config:     withoutTLS(managed()),
		longFaults: []fault{proxyErrors},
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
			hungMachine, slowReplies, sentinelsDown, rotatedPassword, stallWithReconnects,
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
		faults:     []fault{restart, silentConn},
		longFaults: []fault{slowReplies, stall, rotatedPassword, latency},
	},
	{
		name:       "standalone without TLS",
		start:      standalone,
		config:     withoutTLS(managed()),
		faults:     []fault{halfOpenConns},
		longFaults: []fault{restart, killedConns, proxyErrors, slowNode},
	},
	{
		name:       "auto-pipelining",
		start:      autoPipelined,
		config:     managed(),
		faults:     []fault{killedConns},
		longFaults: []fault{stall, halfOpenConns},
	},
}

type testCase struct {
	name   string
	start  func(*testing.T) *topology
	fault  fault
	isLong bool
	column int // the fault's position in its row
}

// testCases returns the matrix column by column, so that the cases of an expensive topology do not
// all run at the same time.
func testCases() []testCase {
	var cases []testCase
	for _, row := range matrix {
		for i, fault := range slices.Concat(row.faults, row.longFaults) {
			cases = append(cases, testCase{
				name:   row.name + "/" + fault.name,
				start:  func(t *testing.T) *topology { return row.start(t, row.config) },
				fault:  fault,
				isLong: i >= len(row.faults),
				column: i,
			})
		}
	}
	slices.SortStableFunc(cases, func(a, b testCase) int { return a.column - b.column })
	return cases
}
