package monitor_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

func TestTimeoutsAreAttributedToTheHungNode(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		m := monitor.New()
		nodes := []*sim.Node{w.AddNode("N1"), w.AddNode("N2"), w.AddNode("N3")}
		a := w.AddClient("A", nodes[0])
		clients := []redis.UniversalClient{a.Redis(), a.Connect(nodes[1]), a.Connect(nodes[2])}
		const hung = 1 // the index of redis-2
		nodes[hung].Hang()
		for i, rdb := range clients {
			w.AdvanceTo(time.Duration(i+1) * 10 * time.Second)
			rdb.AddHook(m.Hook(fmt.Sprint("redis-", i+1)))
			lock, err := watchdog.New(rdb).TryLock(ctx, "order:1", ttl)
			if i == hung {
				require.Error(t, err)
				continue
			}
			require.NoError(t, err)
			require.NoError(t, lock.Unlock(ctx))
		}
		w.AdvanceTo(time.Minute)

		got := scrape(t, m)
		timeouts := got.sum("commands_total", "outcome=no_answer", "redis_node=redis-2")
		require.Positive(t, timeouts)
		require.Equal(t, timeouts, got.sum("commands_total", "outcome=no_answer"))
		require.Zero(t,
			got.sum("commands_total", "command=acquire", "outcome=done", "redis_node=redis-2"))
		require.Equal(t, 2.0, got.sum("commands_total", "command=acquire", "outcome=done"))
	})
}

// Redlock tolerates a hung node, so only that node's command metrics reveal it.
func TestOneNodeOfFiveHangs(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		m := monitor.New()
		a := w.AddClient("A", w.AddNode("N1"))
		clients := []redis.UniversalClient{a.Redis()}
		for i := range 4 {
			clients = append(clients, a.Connect(w.AddNode(fmt.Sprint("N", i+2))))
		}
		for i, rdb := range clients {
			rdb.AddHook(m.Hook(fmt.Sprint("redis-", i+1)))
		}
		locker, err := redlock.New(clients)
		require.NoError(t, err)
		monitored := monitor.Wrap(m, "orders", locker, redlockErrors)
		w.Nodes()[2].Hang() // redis-3

		lock, err := monitored.TryLock(ctx, "order:1", ttl)
		require.NoError(t, err)
		w.AdvanceTo(45 * time.Second) // past the first TTL
		require.NoError(t, lock.Handle().Context().Err())
		require.NoError(t, lock.Unlock(ctx))
		w.AdvanceTo(2 * time.Minute)

		got := scrape(t, m)
		require.Equal(t, 1.0, got.sum("attempts_total", "outcome=acquired"))
		require.Equal(t, 1.0, got.sum("attempts_total"))
		require.Equal(t, 1.0, got.sum("unlocks_total", "outcome=released"))
		require.Zero(t, got.sum("leases_lost_total"))
		timeouts := got.sum("commands_total", "outcome=no_answer", "redis_node=redis-3")
		require.Positive(t, timeouts)
		require.Equal(t, timeouts, got.sum("commands_total", "outcome=no_answer"))
		require.Equal(t, 4.0, got.sum("commands_total", "command=acquire", "outcome=done"))
		require.Positive(t, got.sum("commands_total", "command=extend", "outcome=done"))
	})
}
