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
	"example.com/redislock/internal/harness/redistest"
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
func TestAuditOfARingWithAKeyOnBothShards(t *testing.T) {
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
func TestAuditOfARingWithAShardDown(t *testing.T) {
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

// startEvenCluster returns clients of two primaries that serve half of the slots each. On a
// redistest.Cluster, all keys would be on one primary.
func startEvenCluster(t *testing.T) []*redis.Client {
	a := redistest.Start(t, "--cluster-enabled", "yes").Client(t)
	b := redistest.Start(t, "--cluster-enabled", "yes").Client(t)
	const slots = 16384
	require.NoError(t, a.ClusterAddSlotsRange(ctx, 0, slots/2-1).Err())
	require.NoError(t, b.ClusterAddSlotsRange(ctx, slots/2, slots-1).Err())
	host, port, err := net.SplitHostPort(b.Options().Addr)
	require.NoError(t, err)
	require.NoError(t, a.ClusterMeet(ctx, host, port).Err())

	primaries := []*redis.Client{a, b}
	for _, c := range primaries {
		require.Eventually(t, func() bool {
			info := c.ClusterInfo(ctx).Val()
			return strings.Contains(info, "cluster_state:ok") &&
				strings.Contains(info, "cluster_known_nodes:2")
		}, waitFor, tick)
	}
	return primaries
}

func TestAuditOfACluster(t *testing.T) {
	t.Parallel()
	primaries := startEvenCluster(t)
	seedAddrs := []string{primaries[0].Options().Addr}
	cluster := redis.NewClusterClient(&redis.ClusterOptions{Addrs: seedAddrs})
	defer func() { require.NoError(t, cluster.Close()) }()
	seedKeys(t, cluster)
	for _, c := range primaries {
		require.Positive(t, c.DBSize(ctx).Val(), "all keys are on one primary")
	}

	report, err := monitor.Audit(ctx, cluster, monitor.Limits{})
	require.NoError(t, err)
	requireSeedReport(t, report)
	require.Len(t, report.Policies, 2)
}
