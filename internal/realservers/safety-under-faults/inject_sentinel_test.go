package safety_test

import (
	"testing"

	"github.com/redis/go-redis/v9"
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
	if !topo.config.TLS {
		skipIfSentinelClientCanDeadlock(t)
	}
	requireFirstSentinelInUse(t, topo)
	topo.group.HangPrimaryAndSentinel()
	requireNewPrimaryInUse(t, topo, all)
	all.outliveLeases()
	topo.group.Primary.Crash()
	topo.group.Sentinels[0].Crash()
}

// skipIfSentinelClientCanDeadlock avoids a bug in go-redis v9.19. Without TLS, closing the client
// of a hung Sentinel clears the deadline of a query in flight, and then waits for that query.
func skipIfSentinelClientCanDeadlock(t *testing.T) {
	if redis.Version() < "9.22" {
		t.Skip("this version of go-redis can deadlock while a Sentinel hangs")
	}
}

// requireFirstSentinelInUse looks at the subscriptions: a client has one, on the Sentinel it uses.
func requireFirstSentinelInUse(t *testing.T, topo *topology) {
	for i, s := range topo.group.Sentinels {
		subscribers, err := s.Client(t).Do(t.Context(), "CLIENT", "LIST", "TYPE", "pubsub").Text()
		require.NoError(t, err)
		require.Equal(t, i == 0, subscribers != "", "subscribers of Sentinel %d: %s", i, subscribers)
	}
}
