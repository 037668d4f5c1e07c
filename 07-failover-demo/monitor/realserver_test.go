package monitor_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/redistest"
)

// Faults of a real server produce the same outcomes as simulated ones.
func TestFaultsOnARealServer(t *testing.T) {
	for outcome, injectFault := range map[string]func(*redistest.Server){
		"no_connection": func(s *redistest.Server) { s.Crash() },
		"no_answer":     func(s *redistest.Server) { s.Hang() },
		"refused": func(s *redistest.Server) {
			require.NoError(t, s.Client(t).ConfigSet(ctx, "min-replicas-to-write", "1").Err())
		},
	} {
		t.Run(outcome, func(t *testing.T) {
			t.Parallel()
			if outcome == "refused" {
				redistest.NeedVersion(t, "6.2.7", "min-replicas-to-write in scripts")
			}
			server := redistest.Start(t)
			// The hook sees a timeout only when go-redis gives up.
			opts := &redis.Options{Addr: server.Addr(), ReadTimeout: time.Second}
			rdb := redistest.NewClient(t, opts)
			m := monitor.New()
			rdb.AddHook(m.Hook("redis"))
			timeout := watchdog.WithRequestTimeout(3 * time.Second) // each fault uses all of it
			locker := monitor.Wrap(m, "orders", watchdog.New(rdb, timeout), watchdogErrors)
			lock, err := locker.TryLock(ctx, "order:1", ttl)
			require.NoError(t, err)
			require.NoError(t, lock.Unlock(ctx))

			injectFault(server)
			_, err = locker.TryLock(ctx, "order:2", ttl)
			require.Error(t, err)

			awaitMetric(t, m, "attempts_total", "outcome=error")
			awaitMetric(t, m, "commands_total", "outcome="+outcome)
			got := scrape(t, m)
			dialFailed := got.commands("connect", "no_connection") > 0
			require.Equal(t, outcome == "no_connection", dialFailed)
			for _, other := range []string{"no_connection", "refused", "foreign", "pool_full"} {
				if other != outcome {
					require.Zero(t, got.sum("commands_total", "outcome="+other), other)
				}
			}
			if outcome == "no_answer" {
				server.Resume()
			}
		})
	}
}

// A full pool must not look like a server that is down.
func TestFullPoolOnARealServer(t *testing.T) {
	t.Parallel()
	addr := redistest.Start(t).Addr()
	for name, opts := range map[string]*redis.Options{
		"PoolTimeout":    {Addr: addr, PoolSize: 1, PoolTimeout: 10 * time.Millisecond},
		"MaxActiveConns": {Addr: addr, MaxActiveConns: 1},
	} {
		t.Run(name, func(t *testing.T) {
			rdb := redistest.NewClient(t, opts)
			m := monitor.New()
			rdb.AddHook(m.Hook("redis"))
			conn := rdb.Conn()
			defer conn.Close()
			require.NoError(t, conn.Ping(ctx).Err())
			require.Zero(t, scrape(t, m).sum("commands_total", "outcome=pool_full"))

			_, err := watchdog.New(rdb).TryLock(ctx, "order:1", ttl)
			require.ErrorContains(t, err, "connection pool")
			require.Zero(t, scrape(t, m).sum("commands_total", "outcome=no_connection"))
			awaitMetric(t, m, "commands_total", "command=acquire", "outcome=pool_full")
		})
	}
}

func TestSeriesDoNotGrowWithKeys(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	synctest.Test(t, func(t *testing.T) { // so that a stall cannot time out a call
		rdb := connectInBubble(t, server.Addr())
		m := monitor.New()
		rdb.AddHook(m.Hook("redis"))
		locker := monitor.Wrap(m, "orders", watchdog.New(rdb), watchdogErrors)
		var seriesCounts []int
		for i := range 200 {
			lock, err := locker.TryLock(ctx, fmt.Sprint("order:", i), ttl)
			require.NoError(t, err)
			require.NoError(t, rdb.Set(ctx, fmt.Sprint("stock:", i), i, 0).Err())
			seriesCounts = append(seriesCounts, len(scrape(t, m)))
			require.NoError(t, lock.Unlock(ctx))
		}
		require.Equal(t, seriesCounts[0], seriesCounts[len(seriesCounts)-1])
	})
}
