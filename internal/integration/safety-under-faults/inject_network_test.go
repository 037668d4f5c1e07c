package safety_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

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

// halfOpen makes the open connections drop all data silently. New ones work.
func halfOpen(t *testing.T, _ *topology, all workloads) {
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

// slowDownReplies makes every reply take longer than a request's default timeout, for a whole TTL.
func slowDownReplies(t *testing.T, _ *topology, all workloads) {
	for _, link := range all.links() {
		link.Delay(1200 * time.Millisecond)
	}
	time.Sleep(outage) // so that the contending clients also get slow replies
	all.outliveLeases()
	for _, link := range all.links() {
		link.Delay(0)
		require.Positive(t, link.Stats().DelayedBytes, "nothing was delayed")
	}
}
