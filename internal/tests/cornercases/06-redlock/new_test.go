package redlock_test

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
)

// No node may vote twice, however its address is written.
// Covers Q2 in docs/faults.md.
func TestNewRejectsMissingAndDuplicateNodes(t *testing.T) {
	type nodes = []redis.UniversalClient
	node := func(addr string) redis.UniversalClient {
		return closeAtEnd(t, redis.NewClient(&redis.Options{Addr: addr}))
	}
	one := node("127.0.0.1:6379") // New compares addresses without connecting
	otherDB := closeAtEnd(t, redis.NewClient(&redis.Options{Addr: "127.0.0.1:6379", DB: 1}))
	for name, tc := range map[string]struct {
		nodes   nodes
		wantErr string
	}{
		"none":       {nil, "no Redis nodes"},
		"nil":        {nodes{one, nil}, "node 2 is nil"},
		"nil client": {nodes{one, (*redis.Client)(nil)}, "node 2 is nil"},
		"one client": {
			nodes{one, node("127.0.0.1:6380"), one}, "nodes 1 and 3 are the same server",
		},
		"one address": {
			nodes{one, node("127.0.0.1:6379")}, "nodes 1 and 2 are the same server",
		},
		"localhost":       {nodes{one, node("localhost:6379")}, "the same server"},
		"upper case":      {nodes{node("LocalHost:6379"), one}, "the same server"},
		"IPv6":            {nodes{one, node("[::1]:6379")}, "the same server"},
		"IPv4 in IPv6":    {nodes{one, node("[::ffff:127.0.0.1]:6379")}, "the same server"},
		"no host":         {nodes{one, node(":6379")}, "the same server"},
		"default address": {nodes{one, node("")}, "the same server"},
		"final dot":       {nodes{one, node("localhost.:6379")}, "the same server"},
		"long IPv6": {
			nodes{node("[fd00::1]:6379"), node("[FD00:0:0:0:0:0:0:1]:6379")}, "the same server",
		},
		"other database":  {nodes{one, otherDB}, "the same server"},
		"embedded client": {nodes{one, struct{ *redis.Client }{one.(*redis.Client)}}, "the same server"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := redlock.New(tc.nodes)
			require.ErrorContains(t, err, tc.wantErr)
		})
	}
	_, err := redlock.New(nodes{one, node("127.0.0.1:6380"), node("127.0.0.2:6379")})
	require.NoError(t, err)
	sentinels := func(name string) redis.UniversalClient {
		return closeAtEnd(t, redis.NewFailoverClient(&redis.FailoverOptions{
			MasterName: name, SentinelAddrs: []string{"127.0.0.1:26379"},
		}))
	}
	_, err = redlock.New(nodes{sentinels("a"), sentinels("b"), sentinels("c")})
	require.NoError(t, err, "their servers' addresses are not known yet")
}

func closeAtEnd(t *testing.T, rdb *redis.Client) *redis.Client {
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// Four nodes tolerate no more failures than three.
// Covers Q2 in docs/faults.md.
func TestNewWarnsAboutEvenNodeCount(t *testing.T) {
	var log bytes.Buffer
	before := slog.Default()
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))
	defer slog.SetDefault(before)
	withNodes(t, 3, func(f *fixture) { f.newClient("A") })
	require.Empty(t, log.String())
	withNodes(t, 4, func(f *fixture) { f.newClient("A") })
	require.Contains(t, log.String(), "level=WARN")
	require.Contains(t, log.String(), "nodes=4")
}

func TestNewCopiesNodeSlice(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		nodes := f.redisClients()
		locker, err := redlock.New(nodes)
		require.NoError(f, err)
		clear(nodes)
		lock, err := locker.TryLock(ctx, "order:1", ttl)
		require.NoError(f, err)
		require.NoError(f, lock.Unlock(ctx))
	})
}
