package monitor_test

import (
	"net"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/redistest"
)

func newRing(t *testing.T, addrA, addrB string) *redis.Ring {
	ring := redis.NewRing(&redis.RingOptions{Addrs: map[string]string{"a": addrA, "b": addrB}})
	t.Cleanup(func() { _ = ring.Close() })
	return ring
}

func TestAuditOfARing(t *testing.T) {
	t.Parallel()
	a, b := redistest.Start(t), redistest.Start(t)
	ring := newRing(t, a.Addr(), b.Addr())
	seedKeys(t, ring)
	require.NoError(t, b.Client(t).ConfigSet(ctx, "maxmemory-policy", "allkeys-lru").Err())
	for _, server := range []*redistest.Server{a, b} {
		require.Positive(t, server.Client(t).DBSize(ctx).Val(), "all keys are on one shard")
	}
	report, err := monitor.Audit(ctx, ring, monitor.Limits{})
	require.NoError(t, err)
	requireSeedReport(t, report)
	require.Equal(t, []string{b.Addr()}, report.Evicting())
}

// After resharding, a stale copy of a key can remain on its old shard.
func TestAuditOfARingWithOneNameTwice(t *testing.T) {
	t.Parallel()
	a, b := miniredis.RunT(t), miniredis.RunT(t)
	ring := newRing(t, a.Addr(), b.Addr())
	for _, name := range []string{"lock:order:1", "lock:order:2"} {
		require.NoError(t, a.Set(name, "token"))
		require.NoError(t, b.Set(name, "token"))
	}
	a.SetTTL("lock:order:1", time.Minute)
	b.SetTTL("lock:order:2", time.Minute)
	report, err := monitor.Audit(ctx, ring, monitor.Limits{})
	require.NoError(t, err)
	require.Equal(t, 4, report.Locks)
	require.Equal(t, []string{"lock:order:1", "lock:order:2"}, keyNames(report.NoTTL))
}

// go-redis skips shards that are down, which must not pass as a clean audit.
func TestAuditOfARingWithoutAShard(t *testing.T) {
	t.Parallel()
	a, b := miniredis.RunT(t), miniredis.RunT(t)
	ring := redis.NewRing(&redis.RingOptions{
		Addrs:              map[string]string{"a": a.Addr(), "b": b.Addr()},
		HeartbeatFrequency: 10 * time.Millisecond,
	})
	defer func() { require.NoError(t, ring.Close()) }()
	_, err := monitor.Audit(ctx, ring, monitor.Limits{})
	require.NoError(t, err)
	b.Close()
	require.Eventually(t, func() bool { return ring.Len() == 1 }, waitFor, tick)
	_, err = monitor.Audit(ctx, ring, monitor.Limits{})
	require.ErrorContains(t, err, "only 1 of 2 shards")
}

func TestAuditOfACluster(t *testing.T) {
	t.Parallel()
	a := redistest.Start(t, "--cluster-enabled", "yes")
	b := redistest.Start(t, "--cluster-enabled", "yes")
	ca, cb := a.Client(t), b.Client(t)
	require.NoError(t, ca.ClusterAddSlotsRange(ctx, 0, 8191).Err())
	require.NoError(t, cb.ClusterAddSlotsRange(ctx, 8192, 16383).Err())
	host, port, err := net.SplitHostPort(b.Addr())
	require.NoError(t, err)
	require.NoError(t, ca.ClusterMeet(ctx, host, port).Err())
	for _, c := range []*redis.Client{ca, cb} {
		require.Eventually(t, func() bool {
			info := c.ClusterInfo(ctx).Val()
			return strings.Contains(info, "cluster_state:ok") &&
				strings.Contains(info, "cluster_known_nodes:2")
		}, waitFor, tick)
	}
	for _, c := range []*redis.Client{ca, cb} {
		addAuditor(t, c, "+@read", "+cluster|slots")
	}
	cluster := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{a.Addr()}})
	defer func() { require.NoError(t, cluster.Close()) }()
	m := monitor.New()
	cluster.OnNewNode(func(rdb *redis.Client) { rdb.AddHook(m.Hook("redis")) })
	seedKeys(t, cluster)
	for _, c := range []*redis.Client{ca, cb} {
		require.Positive(t, c.DBSize(ctx).Val(), "all keys are on one primary")
	}
	report, err := monitor.Audit(ctx, cluster, monitor.Limits{})
	require.NoError(t, err)
	requireSeedReport(t, report)
	require.Len(t, report.Policies, 2)
	require.Positive(t, scrape(t, m).commands("connect", "done"), "the hook saw no connection")

	auditor := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: []string{a.Addr()}, Username: "auditor", Password: redistest.Password,
	})
	defer func() { require.NoError(t, auditor.Close()) }()
	report, err = monitor.Audit(ctx, auditor, monitor.Limits{})
	require.NoError(t, err, "the permissions in README.md must suffice")
	requireSeedReport(t, report)
}
