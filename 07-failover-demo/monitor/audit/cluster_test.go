package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/redistest"
)

const lockKey = "lock:order:1"

func TestClusterNodeWithoutClusterFlag(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t)
	primary := cluster.Primary.Client(t)
	require.NoError(t, primary.Set(t.Context(), lockKey, "token", time.Minute).Err())
	status, _, stderr := runAudit(t, "-cluster", "-addr", cluster.Target.Addr())
	assert.Equal(t, exitOK, status, stderr)

	require.NoError(t, primary.Persist(t.Context(), lockKey).Err())
	status, _, stderr = runAudit(t, "-cluster", "-addr", cluster.Target.Addr())
	assert.Equal(t, exitProblems, status, stderr)

	// Target cannot see the key, and Replica redirects.
	replica := cluster.Replica.Client(t)
	replicated := func() bool { return replica.DBSize(t.Context()).Val() == 1 }
	require.Eventually(t, replicated, 20*time.Second, 10*time.Millisecond)
	for _, node := range []*redistest.Server{cluster.Target, cluster.Replica} {
		status, stdout, stderr := runAudit(t, "-addr", node.Addr())
		assert.Equal(t, exitFailed, status)
		assert.Contains(t, stdout+stderr, "one node of a cluster")
		assert.Contains(t, stdout+stderr, "-cluster")
	}
}

func TestNodeWithAllSlotsNeedsNoClusterFlag(t *testing.T) {
	t.Parallel()
	node := redistest.Start(t, "--cluster-enabled", "yes")
	require.NoError(t, node.Client(t).ClusterAddSlotsRange(t.Context(), 0, 16383).Err())

	status, stdout, stderr := runAudit(t, "-addr", node.Addr())
	assert.Equal(t, exitOK, status, stdout+stderr)
}
