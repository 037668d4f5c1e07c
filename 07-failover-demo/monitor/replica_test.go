package monitor_test

import (
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/redistest"
)

func TestAuditOfAReplica(t *testing.T) {
	t.Parallel()
	primary := redistest.Start(t)
	require.NoError(t, primary.Client(t).Set(ctx, "lock:order:1", "token", 0).Err())
	replica := primary.StartReplica().Client(t)
	report, err := monitor.Audit(ctx, replica, monitor.Limits{})
	require.NoError(t, err)
	assert.True(t, report.Complete, "the replica is connected")
	assert.Equal(t, 1, report.NoTTL.Count)

	primary.Crash()
	linkIsDown := func() bool { return redistest.Info(replica, "master_link_status") == "down" }
	require.Eventually(t, linkIsDown, waitFor, tick)
	empty := redistest.Start(t, primary.ReplicaOf()...)

	for name, rdb := range map[string]redis.UniversalClient{
		"has lost its primary":          replica,
		"has never reached its primary": empty.Client(t),
		"is a shard of a ring":          newRing(t, redistest.Start(t).Addr(), empty.Addr()),
	} {
		report, err := monitor.Audit(ctx, rdb, monitor.Limits{})
		require.NoError(t, err, name)
		assert.False(t, report.Complete, name)
		assert.Regexp(t, "is a replica", report.Gaps, name)
	}
}
