package main

import (
	"bufio"
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestRequestCountMatchesMonitor(t *testing.T) {
	nodes := startServers(t, 1)
	locks := singleNodeLocks(t, loopback, nodes[0].Addr())
	for i, c := range warmClients(t, locks) {
		before := nodes.requests(t, locks[i])
		sent := monitorRequests(t, nodes[0], func() {
			require.NoError(t, cycle(c.tryDo, "order:1"))
			require.NoError(t, cycle(c.do, "order:2"))
		})
		assert.Len(t, sent, int(nodes.requests(t, locks[i])-before), locks[i].name)
	}
}

// monitorRequests returns the commands that MONITOR shows while f runs, without connection
// handshakes and the commands that scripts call.
func monitorRequests(t *testing.T, node server, f func()) []string {
	conn, err := net.Dial("tcp", node.Addr())
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(maxWait)))
	_, err = io.WriteString(conn, "MONITOR\r\n")
	require.NoError(t, err)
	lines := bufio.NewScanner(conn)
	require.True(t, lines.Scan(), "no reply to MONITOR")

	f()
	require.NoError(t, node.admin.Echo(t.Context(), "end").Err())

	var commands []string
	for lines.Scan() {
		source, command, _ := strings.Cut(lines.Text(), "] ")
		name, _, _ := strings.Cut(strings.ToLower(command), " ")
		if name == `"echo"` {
			return commands
		}
		if name != `"hello"` && name != `"client"` && !strings.HasSuffix(source, " lua") {
			commands = append(commands, command)
		}
	}
	t.Fatalf("MONITOR ended early: %v", lines.Err())
	return nil
}

func TestNetworkDelayAppliesToEveryLock(t *testing.T) {
	const delay = 10 * time.Millisecond
	locks := singleNodeLocks(t, network{delay: delay}, startServers(t, 1)[0].Addr())
	for i, c := range warmClients(t, locks) {
		assert.GreaterOrEqual(t, cycleMillis(t, c, 1), millis(2*delay), locks[i].name)
	}
}

func TestOneNodeHung(t *testing.T) {
	c := oneNodeHung(t, startServers(t, 5))
	c.hung.hang()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	assert.Error(t, c.pools[0].Exists(ctx, "x").Err())

	c.hung.resume()
	for _, rdb := range c.pools {
		assert.NoError(t, rdb.Exists(t.Context(), "x").Err())
	}
}

func TestTwoNodesSlow(t *testing.T) {
	c := twoNodesSlow(t, startServers(t, 5))
	for _, rdb := range c.pools[:2] {
		start := time.Now()
		require.NoError(t, rdb.Exists(t.Context(), "x").Err())
		assert.GreaterOrEqual(t, time.Since(start), slowNodeDelay)
	}
}

func TestLeftoverKeysIgnoresFencingCounters(t *testing.T) {
	nodes := startServers(t, 2)
	require.NoError(t, nodes[0].admin.Set(t.Context(), "lock:a", "x", 0).Err())
	for _, key := range []string{"lock:a", "b", "fence:{lock:a}"} {
		require.NoError(t, nodes[1].admin.Set(t.Context(), key, "x", 0).Err())
	}
	assert.Equal(t, 3, nodes.leftoverKeys(t, 0))
	nodes.flush(t)
	assert.Zero(t, nodes.leftoverKeys(t, 0))
}
