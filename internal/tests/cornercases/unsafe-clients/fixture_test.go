package clients_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

// A connector starts servers, and returns one kind of client for them.
type connector func(t *testing.T) redis.UniversalClient

func newServer(t *testing.T) (addr string) { return miniredis.RunT(t).Addr() }

func closeAtEnd[C redis.UniversalClient](t *testing.T, rdb C) C {
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

func plain(t *testing.T) redis.UniversalClient {
	return closeAtEnd(t, redis.NewClient(&redis.Options{Addr: newServer(t)}))
}

func cluster(t *testing.T) redis.UniversalClient {
	opts := &redis.ClusterOptions{Addrs: []string{newServer(t)}}
	return closeAtEnd(t, redis.NewClusterClient(opts))
}

// failoverCluster returns a client that cannot work, because its server is no Sentinel.
func failoverCluster(t *testing.T) redis.UniversalClient {
	opts := &redis.FailoverOptions{MasterName: "mymaster", SentinelAddrs: []string{newServer(t)}}
	return closeAtEnd(t, redis.NewFailoverClusterClient(opts))
}

func multiDB(t *testing.T) redis.UniversalClient {
	rdb, err := redis.NewMultiDBClient(t.Context(), &redis.MultiDBOptions{
		Clients: []redis.MultiDBClientConfig{
			{Options: &redis.Options{Addr: newServer(t)}},
			{Options: &redis.Options{Addr: newServer(t)}},
		},
	})
	require.NoError(t, err)
	return closeAtEnd(t, rdb)
}

// ring has a single shard. Even that is unsafe, because SetAddrs can replace it.
func ring(t *testing.T) redis.UniversalClient {
	opts := &redis.RingOptions{Addrs: map[string]string{"a": newServer(t)}}
	return closeAtEnd(t, redis.NewRing(opts))
}

func wrapped(connect connector) connector {
	return func(t *testing.T) redis.UniversalClient {
		return struct{ redis.UniversalClient }{connect(t)}
	}
}

// embedded wraps a client in a struct that embeds its concrete type, and so has all its methods.
func embedded(connect connector) connector {
	return func(t *testing.T) redis.UniversalClient {
		switch rdb := connect(t).(type) {
		case *redis.Ring:
			return struct{ *redis.Ring }{rdb}
		case *redis.MultiDBClient:
			return struct{ *redis.MultiDBClient }{rdb}
		case *redis.AutoPipeliner:
			return struct{ *redis.AutoPipeliner }{rdb}
		case *redis.ClusterClient:
			return struct{ *redis.ClusterClient }{rdb}
		default:
			return struct{ *redis.Client }{rdb.(*redis.Client)}
		}
	}
}

func pipelined(connect connector) connector {
	return func(t *testing.T) redis.UniversalClient {
		pipeliner, err := connect(t).AutoPipeline()
		require.NoError(t, err)
		return pipeliner
	}
}

func asynchronous(connect connector) connector {
	return func(t *testing.T) redis.UniversalClient {
		pipeliner, err := connect(t).AsyncAutoPipeline()
		require.NoError(t, err)
		return pipeliner
	}
}

// scriptCounter is a hook that counts the scripts that a client sends, alone or in a batch.
type scriptCounter struct{ atomic.Int32 }

func (c *scriptCounter) count(cmds ...redis.Cmder) {
	for _, cmd := range cmds {
		if cmd.Name() == "eval" {
			c.Add(1)
		}
	}
}

func (c *scriptCounter) DialHook(next redis.DialHook) redis.DialHook { return next }

func (c *scriptCounter) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		c.count(cmd)
		return next(ctx, cmd)
	}
}

func (c *scriptCounter) ProcessPipelineHook(
	next redis.ProcessPipelineHook,
) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		c.count(cmds...)
		return next(ctx, cmds)
	}
}
