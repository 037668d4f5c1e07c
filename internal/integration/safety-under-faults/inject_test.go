package safety_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/redistest"
)

// Each fault in this file also verifies that it fired, so that a case cannot pass vacuously.

// outage is how long a restart or a slot migration lasts at least.
const outage = 500 * time.Millisecond

func plannedFailover(t *testing.T, topo *topology, all workloads) {
	promoted := topo.replica.Client(t)
	require.Equal(t, "slave", redistest.Info(promoted, "role"))
	topo.failOver(all)
	require.Equal(t, "master", redistest.Info(promoted, "role"))

	require.NoError(t, promoted.ConfigResetStat(t.Context()).Err())
	all.awaitProgress(2)
	require.NotEmpty(t, redistest.Info(promoted, "cmdstat_eval"), "the new primary ran no script")
}

// restartAll kills all primaries at once, and restarts them with their data.
func restartAll(t *testing.T, topo *topology, _ workloads) {
	restartServers(t, topo.primaries, func() { time.Sleep(outage) })
}

// restartOneByOne restarts one node at a time, and requires progress while that node is down.
func restartOneByOne(t *testing.T, topo *topology, all workloads) {
	for i := range topo.primaries {
		restartServers(t, topo.primaries[i:i+1], func() { all.awaitProgress(2) })
		all.awaitProgress(1)
	}
}

func restartServers(t *testing.T, servers []*redistest.Server, whileDown func()) {
	var runIDs []string
	for _, s := range servers {
		runIDs = append(runIDs, redistest.Info(s.Client(t), "run_id"))
		s.Crash()
	}
	whileDown()
	for i, s := range servers {
		s.Restart()
		require.NotEqual(t, runIDs[i], redistest.Info(s.Client(t), "run_id"), "no restart")
	}
}

func migrateSlots(t *testing.T, topo *topology, all workloads) {
	for _, w := range all {
		topo.cluster.BeginMigration(w.key())
	}
	source := topo.cluster.Primary.Client(t)
	redirected := func() bool { return redistest.Info(source, "errorstat_ASK") != "" }
	require.Eventually(t, redirected, waitTimeout, pollInterval, "no client was redirected")
	time.Sleep(outage)
	for _, w := range all {
		require.Positive(t, topo.cluster.FinishMigration(w.key()), "%s: no key moved", w.name)
	}
}

// killConnections breaks every connection ten times, with a little latency, so that it also hits
// commands that were executed but not yet acknowledged.
func killConnections(t *testing.T, _ *topology, all workloads) {
	for _, link := range all.links() {
		link.Delay(5 * time.Millisecond)
	}
	for range 10 {
		time.Sleep(100 * time.Millisecond)
		for _, link := range all.links() {
			link.KillConnections()
		}
	}
	for _, link := range all.links() {
		require.Positive(t, link.Stats().KilledConns, "no connection was killed")
	}
}

// halfOpenConnections makes the open connections drop all data silently. New ones work.
func halfOpenConnections(t *testing.T, _ *topology, all workloads) {
	for _, link := range all.links() {
		link.HalfOpen()
	}
	for _, link := range all.links() {
		dropped := func() bool { return link.Stats().DroppedBytes > 0 }
		require.Eventually(t, dropped, waitTimeout, pollInterval, "nothing was dropped")
	}
}

// addLatency adds 20 ms to every round trip for the rest of the case. It also makes the clients
// reconnect, because a handshake costs several round trips.
func addLatency(t *testing.T, _ *topology, all workloads) {
	for _, link := range all.links() {
		link.Delay(20 * time.Millisecond)
		link.KillConnections()
	}
	for _, link := range all.links() {
		delayed := func() bool { return link.Stats().DelayedBytes > 0 }
		require.Eventually(t, delayed, waitTimeout, pollInterval, "nothing was delayed")
	}
}
