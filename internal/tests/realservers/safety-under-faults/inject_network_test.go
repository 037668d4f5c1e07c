package safety_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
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

// silenceOneConn makes one connection of each link drop all data. The others work.
func silenceOneConn(t *testing.T, topo *topology, all workloads) {
	for _, link := range all.links() {
		link.HalfOpenNext()
	}
	scenarios := map[string]scenario{
		"release": func(p *probe) error {
			return p.unlockAfter(func() { p.eachLink((*redistest.Link).HalfOpenNext) })
		},
		"acquire": func(p *probe) error {
			return p.failToAcquire(func() { p.eachLink((*redistest.Link).SilenceNext) })
		},
	}
	if len(topo.primaries) > 1 {
		scenarios["release on one node"] = func(p *probe) error {
			return p.unlockAfter(topo.lastLink(p.network).HalfOpenNext)
		}
	}
	all.verifyCleanup(topo, scenarios)
	for _, link := range all.links() {
		dropped := func() bool { return link.Stats().DroppedBytes > 0 }
		require.Eventually(t, dropped, waitTimeout, pollInterval, "nothing was dropped")
	}
}

// slowDownOneNode delays a node's replies for longer than a split vote waits for them.
func slowDownOneNode(t *testing.T, topo *topology, all workloads) {
	const delay = 600 * time.Millisecond
	for _, w := range all {
		topo.lastLink(w.network).Delay(delay)
	}
	all.verifyCleanup(topo, map[string]scenario{
		"release": func(p *probe) error {
			return p.unlockAfter(func() { topo.lastLink(p.network).Delay(delay) })
		},
		"acquire": func(p *probe) error {
			return p.failToAcquire(func() {
				topo.lastLink(p.network).Delay(delay)
				p.acquireTimeout = delay / 2
				if len(p.admins) > 1 { // make the quorum depend on the slow node
					err := p.admins[0].Set(t.Context(), p.key(), "other", cleanupTime/3).Err()
					assert.NoError(t, err)
				}
			})
		},
	})
	if len(topo.primaries) > 1 {
		all.awaitProgress(2)
	}
	for _, w := range all {
		link := topo.lastLink(w.network)
		link.Delay(0)
		require.Positive(t, link.Stats().DelayedBytes, "nothing was delayed")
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
