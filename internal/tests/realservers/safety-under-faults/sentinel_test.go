package safety_test

import (
	"context"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/docs/production"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
)

// With the recommended settings, a client leaves a hung Sentinel, which takes three timeouts at
// most once it has no idle connection. Without any one of the timeouts and retry limits, clients
// are still stuck after four.
func TestEverySentinelSettingIsNeeded(t *testing.T) {
	testenv.SkipUnlessLong(t)
	needManagedServers(t)
	t.Parallel()
	hang := func(_ *testing.T, s *redistest.Server) { s.Hang() }
	t.Run("no reply", func(t *testing.T) {
		testSentinelSettings(t, withoutTLS(managed()), hang, map[string]editFunc{
			"DialTimeout": func(o *redis.FailoverOptions) { o.DialTimeout = 0 },
			"ReadTimeout": func(o *redis.FailoverOptions) { o.ReadTimeout = 0 },
		})
	})
	t.Run("no TLS handshake", func(t *testing.T) {
		testSentinelSettings(t, managed(), hang, map[string]editFunc{
			"Dialer": func(o *redis.FailoverOptions) { o.Dialer = nil },
		})
	})
	t.Run("no connection", func(t *testing.T) {
		testSentinelSettings(t, withoutTLS(managed()), makeUnreachable, map[string]editFunc{
			"MaxRetries":    func(o *redis.FailoverOptions) { o.MaxRetries = 0 },
			"DialerRetries": func(o *redis.FailoverOptions) { o.DialerRetries = 0 },
		})
	})
}

// makeUnreachable pauses a server and fills its accept queue. Dials then time out, as they do when
// its machine is down.
func makeUnreachable(t *testing.T, s *redistest.Server) {
	const tcpBacklog = 511 // Redis's default
	s.Hang()
	for range 2 * tcpBacklog {
		conn, err := net.DialTimeout("tcp", s.Addr(), time.Second)
		if err != nil {
			require.True(t, os.IsTimeout(err), err)
			return
		}
		t.Cleanup(func() { _ = conn.Close() })
	}
	t.Fatal("the server is still reachable")
}

type editFunc = func(*redis.FailoverOptions)

// testSentinelSettings takes functions that each reset one option to its default.
func testSentinelSettings(
	t *testing.T, config redistest.Config,
	fail func(*testing.T, *redistest.Server), resets map[string]editFunc,
) {
	topo := sentinel(t, config)
	newClient := func(edit editFunc) *redis.Client {
		opts := topo.connectionOptions("", workerUser).Failover()
		production.ConfigureSentinel(opts)
		opts.ConnMaxIdleTime = 500 * time.Millisecond // stands for the default of half an hour
		opts.PoolSize = 100                           // the default, on ten cores
		edit(opts)
		rdb := redis.NewFailoverClient(opts)
		t.Cleanup(func() { _ = rdb.Close() })
		require.True(t, awaitReply(t.Context(), rdb, waitTimeout))
		return rdb
	}
	complete := newClient(func(*redis.FailoverOptions) {})
	// There are several of each, because a client can be lucky with its timing.
	const clientsPerOption = 8
	incomplete := map[string][]*redis.Client{}
	for option, reset := range resets {
		for range clientsPerOption {
			incomplete[option] = append(incomplete[option], newClient(reset))
		}
	}
	time.Sleep(2 * time.Second) // the connections become too old to be used

	requireFirstSentinelInUse(t, topo)
	fail(t, topo.group.Sentinels[0])
	var wg sync.WaitGroup
	for option, clients := range incomplete {
		wg.Go(func() { assert.Positive(t, countStuck(t.Context(), clients), "without %s", option) })
	}
	assert.True(t, awaitReply(t.Context(), complete, waitTimeout), "with all settings")
	wg.Wait()
}

// countStuck returns how many clients get no reply within eight seconds.
func countStuck(ctx context.Context, clients []*redis.Client) int32 {
	var stuck atomic.Int32
	var wg sync.WaitGroup
	for _, rdb := range clients {
		time.Sleep(100 * time.Millisecond) // so that their luck is independent
		wg.Go(func() {
			if !awaitReply(ctx, rdb, 8*time.Second) {
				stuck.Add(1)
			}
		})
	}
	wg.Wait()
	return stuck.Load()
}

// awaitReply starts a new command twice a second, as a service does, until one gets a reply.
func awaitReply(ctx context.Context, rdb *redis.Client, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var replied atomic.Bool
	for ctx.Err() == nil {
		go func() {
			if rdb.PTTL(ctx, "lock:any").Err() == nil {
				replied.Store(true)
				cancel()
			}
		}()
		select {
		case <-ctx.Done():
		case <-time.After(500 * time.Millisecond):
		}
	}
	return replied.Load()
}
