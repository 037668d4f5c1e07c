package monitor_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/redistest"
)

// auditCluster audits with a new client, which first asks seed for the other nodes.
func auditCluster(t *testing.T, seed *redistest.Server) (monitor.Report, error) {
	opts := &redis.ClusterOptions{Addrs: []string{seed.Addr()}, DialerRetries: 1}
	return monitor.Audit(ctx, redistest.NewClusterClient(t, opts), monitor.Limits{})
}

// After the failover, Redis 7.0 lists the old primary as a shard without slots.
func TestAuditAcrossAnAutomaticFailover(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartClusterOfThree(t)
	require.NoError(t, cluster.Primary.Client(t).Set(ctx, "lock:order:1", "token", 0).Err())

	cluster.Fail(cluster.Primary)
	_, err := auditCluster(t, cluster.Target)
	require.ErrorContains(t, err, cluster.Primary.Addr(), "the dead primary still owns its slots")

	cluster.AutomaticFailover()
	report, err := auditCluster(t, cluster.Target)
	require.NoError(t, err)
	assert.Empty(t, report.Gaps)
	assert.Equal(t, []string{"lock:order:1"}, keyNames(report.NoTTL))
}

func TestAuditWithADeadPrimaryThatHasNoSlots(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t)
	otherPrimary := cluster.Target.Client(t)
	cluster.AddTarget()
	primary, dead := cluster.Primary.Client(t), cluster.Target
	const kept, moved = "lock:kept", "lock:moved"
	require.NoError(t, primary.Set(ctx, kept, "token", 0).Err())
	require.NoError(t, primary.Set(ctx, moved, "token", 0).Err())
	cluster.BeginMigration(moved)
	require.True(t, cluster.MigrateKey(moved))
	cluster.Fail(dead)
	require.EventuallyWithT(t, func(t *assert.CollectT) { // a stall may have caused more suspicions
		assert.Contains(t, primary.ClusterInfo(ctx).Val(), "cluster_state:ok")
	}, waitFor, tick)

	_, err := auditCluster(t, cluster.Primary)
	require.ErrorContains(t, err, dead.Addr(), "the dead primary is importing a slot")

	slot := primary.ClusterKeySlot(ctx, moved).Val()
	require.NoError(t, primary.Do(ctx, "CLUSTER", "SETSLOT", slot, "STABLE").Err())

	t.Run("finds the key", func(t *testing.T) {
		report, err := auditCluster(t, cluster.Primary)
		require.NoError(t, err)
		assert.Empty(t, report.Gaps)
		assert.Equal(t, []string{kept}, keyNames(report.NoTTL))
	})

	t.Run("does not wait for a machine that drops packets", func(t *testing.T) {
		rdb := redistest.NewClusterClient(t, &redis.ClusterOptions{
			Addrs:       []string{cluster.Primary.Addr()},
			DialTimeout: time.Hour,
			Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
				if addr == dead.Addr() {
					<-t.Context().Done()
				}
				return new(net.Dialer).DialContext(ctx, network, addr)
			},
		})
		ctx, cancel := context.WithTimeout(ctx, waitFor)
		defer cancel()
		report, err := monitor.Audit(ctx, rdb, monitor.Limits{})
		require.NoError(t, err)
		assert.NoError(t, ctx.Err())
		assert.Equal(t, []string{kept}, keyNames(report.NoTTL))
	})

	t.Run("reports the error of a live primary", func(t *testing.T) {
		require.NoError(t, otherPrimary.ACLSetUser(ctx, "default", "-scan").Err())
		_, err := auditCluster(t, cluster.Primary)
		assert.ErrorContains(t, err, otherPrimary.Options().Addr+": NOPERM")
	})
}

// A primary restarts without its nodes.conf, and so with a new ID. The cluster forgets the address
// of the old ID, which still owns the slots. go-redis visits another node in its place.
func TestAuditWithAPrimaryThatHasNoAddress(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t)
	target := cluster.Target.Client(t)
	oldID := cluster.Primary.Client(t).ClusterMyID(ctx).Val()
	cluster.Primary.RestartWith("--cluster-config-file", "new-nodes.conf")
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		assert.Contains(t, target.ClusterNodes(ctx).Val(), "noaddr")
	}, waitFor, tick)

	report, err := auditCluster(t, cluster.Target)
	require.NoError(t, err)
	assert.False(t, report.Complete)
	assert.Regexp(t, oldID+" is down", report.Gaps)
}

// go-redis fails a command for a failed primary before it chooses a node.
func TestOnlyTheClustersHookSeesAFailedPrimary(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartClusterOfThree(t)
	cluster.Fail(cluster.Primary)
	opts := &redis.ClusterOptions{Addrs: []string{cluster.Target.Addr()}}
	rdb := redistest.NewClusterClient(t, opts)
	onCluster, onNodes := monitor.New(), monitor.New()
	rdb.AddHook(onCluster.Hook("redis"))
	rdb.OnNewNode(func(node *redis.Client) { node.AddHook(onNodes.Hook("redis")) })

	_, err := watchdog.New(rdb).TryLock(ctx, "order:1", ttl)
	require.Error(t, err)

	awaitMetric(t, onCluster, "commands_total", "command=acquire", "outcome=no_connection")
	assert.Zero(t, scrape(t, onCluster).sum("commands_total", "command=connect"))
	assert.Zero(t, scrape(t, onNodes).sum("commands_total", "command=acquire"))
	assert.Positive(t, scrape(t, onNodes).commands("connect", "done"))
}
