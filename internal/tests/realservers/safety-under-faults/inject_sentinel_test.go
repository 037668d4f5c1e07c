package safety_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// hangSentinel pauses the Sentinel that the clients use for a whole TTL. The primary is healthy.
func hangSentinel(t *testing.T, topo *topology, all workloads) {
	requireFirstSentinelInUse(t, topo)
	hung := topo.group.Sentinels[0]
	hung.Hang()
	defer hung.Resume()
	all.awaitProgress(2)
	all.outliveLeases()
}

// stopSentinels kills all Sentinels for a whole TTL. The primary is healthy, but go-redis cannot
// open a connection to it.
func stopSentinels(t *testing.T, topo *topology, all workloads) {
	restartServers(t, topo.group.Sentinels, all.outliveLeases)
}

// hangPrimaryAndSentinel pauses a machine that runs the primary and the clients' Sentinel.
func hangPrimaryAndSentinel(t *testing.T, topo *topology, all workloads) {
	requireFirstSentinelInUse(t, topo)
	topo.group.HangPrimaryAndSentinel()
	requireNewPrimaryInUse(t, topo, all)
	all.outliveLeases()
	topo.group.Primary.Crash()
	topo.group.Sentinels[0].Crash()
}

// requireFirstSentinelInUse looks at the subscriptions: a client has one, on the Sentinel it uses.
func requireFirstSentinelInUse(t *testing.T, topo *topology) {
	for i, s := range topo.group.Sentinels {
		subscribers, err := s.Client(t).Do(t.Context(), "CLIENT", "LIST", "TYPE", "pubsub").Text()
		require.NoError(t, err)
		require.Equal(t, i == 0, subscribers != "", "subscribers of Sentinel %d: %s", i, subscribers)
	}
}
