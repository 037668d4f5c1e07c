package realservers_test

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/semver"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/redistest"
)

// go-redis follows an ASK, the target executes the acquire, and the connection breaks. In a batch,
// the command keeps the ASK as its error. The lock must not take that for a refusal.
func TestBatchKeepsAnOldRedirect(t *testing.T) {
	t.Parallel()
	cluster := redistest.StartCluster(t)
	cluster.BeginMigration(lockKey)
	target := cluster.Target.Client(t)
	keyExists := func() bool { return len(target.Keys(ctx, lockKey).Val()) == 1 }

	var broken atomic.Bool
	breakOnce := func() bool {
		return !broken.Swap(true) && assert.Eventually(t, keyExists, waitTimeout, pollInterval)
	}
	rdb := redistest.NewClusterClient(t, &redis.ClusterOptions{
		Addrs: []string{cluster.Primary.Addr()},
		Dialer: func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			return &redirectedConn{Conn: conn, shouldBreak: breakOnce}, err
		},
	})

	locker := watchdog.New(batchingClient{rdb}, watchdog.WithRequestTimeout(requestTimeout))
	lock, err := locker.TryLock(ctx, "order:1", time.Hour)

	require.True(t, broken.Load(), "no connection was broken")
	// A later go-redis may report the broken connection instead.
	if semver.Compare("v"+redis.Version(), "v9.24.1") <= 0 {
		require.ErrorContains(t, err, "ASK ")
	}
	if err == nil {
		require.NoError(t, lock.Unlock(ctx))
	}
	keyIsGone := func() bool { return target.DBSize(ctx).Val() == 0 }
	require.Eventually(t, keyIsGone, waitTimeout, pollInterval, "the acquire was not rolled back")
}

// batchingClient sends every command in a batch. AutoPipeline does that only under load.
type batchingClient struct{ *redis.ClusterClient }

func (c batchingClient) Process(ctx context.Context, cmd redis.Cmder) error {
	pipe := c.Pipeline()
	_ = pipe.Process(ctx, cmd) // This only queues it.
	_, _ = pipe.Exec(ctx)
	return cmd.Err()
}

// redirectedConn can break between a batch that follows an ASK and its first reply.
type redirectedConn struct {
	net.Conn
	shouldBreak func() bool
	sentAsking  bool
}

func (c *redirectedConn) Write(b []byte) (int, error) {
	c.sentAsking = bytes.Contains(b, []byte("asking"))
	return c.Conn.Write(b)
}

func (c *redirectedConn) Read(b []byte) (int, error) {
	if c.sentAsking && c.shouldBreak() {
		_ = c.Close()
	}
	return c.Conn.Read(b)
}
