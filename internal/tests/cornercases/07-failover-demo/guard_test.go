package failover_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	storage "example.com/redislock/07-failover-demo"
	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// A delayed send of a holder's first write does not undo its second, even through another Guard.
func TestGuardOrdersWritesWithSameToken(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		a := w.AddClient("A", w.AddNode("Redis"))
		guard := failover.NewGuard(a.Redis())
		late := a.DeliverLate(resp.Named("guard"))
		var first, second error
		a.Do(func() {
			first = guard.Write(ctx, "stock", "99", 34)
			second = failover.NewGuard(a.Redis()).Write(ctx, "stock", "98", 34)
		})
		w.AdvanceTo(time.Second)
		a.Partition() // breaks the connection, so the write is retried
		a.Heal()
		w.AdvanceTo(2 * time.Second)
		require.NoError(w, first)
		require.NoError(w, second)
		late.Deliver()
		value, err := guard.Read(ctx, "stock", 34)
		require.NoError(w, err)
		require.Equal(w, "98", value)
	})
}

// Two holders share a process. The newer one's write starts first and arrives last, and must win.
func TestGuardOrdersHoldersByTokenAlone(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		a := w.AddClient("A", w.AddNode("Redis"))
		guard := failover.NewGuard(a.Redis())
		late := a.DeliverLate(resp.Named("guard"))
		var newer error
		a.Do(func() { newer = guard.Write(ctx, "stock", "newer", 35) })
		require.NoError(w, guard.Write(ctx, "stock", "older", 34))
		late.Deliver()
		w.AdvanceTo(time.Second)
		require.NoError(w, newer)
		value, err := guard.Read(ctx, "stock", 35)
		require.NoError(w, err)
		require.Equal(w, "newer", value)
	})
}

// A holder passes its token to another process, whose sequence numbers are unrelated.
func TestGuardAcceptsAnotherProcessWithSameToken(t *testing.T) {
	rdb := startMiniredis(t)
	guard := failover.NewGuard(rdb)
	require.NoError(t, guard.Write(ctx, "stock", "99", 34))
	writer := rdb.HGet(ctx, "guard:stock", "writer").Val()
	require.Regexp(t, "^[A-Z2-7]{26,}:34$", writer, "a process must have a random ID")
	require.NoError(t, rdb.HSet(ctx, "guard:stock", "writer", "other:34", "seq", 1<<40).Err())

	require.NoError(t, guard.Write(ctx, "stock", "98", 34))
	value, err := guard.Read(ctx, "stock", 34)
	require.NoError(t, err)
	require.Equal(t, "98", value)
}

// storage.go and Guard store the same fields, but number their writes independently.
func TestGuardAndStorageGoTakeTurnsWithSameToken(t *testing.T) {
	rdb := startMiniredis(t)
	guard := failover.NewGuard(rdb)
	for range 2 {
		require.NoError(t, guard.Write(ctx, "stock", "99", 34))
		require.Equal(t, "99", rdb.HGet(ctx, "guard:stock", "value").Val())
		require.NoError(t, rdb.HSet(ctx, "guard:stock", "seq", 1<<40).Err())

		_, err := storage.Write(ctx, rdb, "stock", "98", 34)
		require.NoError(t, err)
		fields := rdb.HGetAll(ctx, "guard:stock").Val()
		require.Len(t, fields, 4, "fence, value, writer and seq")
		require.Equal(t, "98", fields["value"])
		require.Regexp(t, "^[A-Z2-7]{26,}:34$", fields["writer"])
		require.NoError(t, rdb.HSet(ctx, "guard:stock", "seq", 1<<40).Err())
	}
}

// go-redis ignores the context while it waits for a reply, but a Guard call does not.
// Covers A3 in docs/faults.md.
func TestGuardReturnsAtItsDeadline(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		guard := failover.NewGuard(w.AddClient("A", node).Redis())
		require.NoError(w, guard.Write(ctx, "stock", "100", 1))

		node.Hang()
		defer node.Resume()
		short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		defer cancel()
		start := time.Now()
		require.ErrorIs(w, guard.Write(short, "stock", "99", 1), context.DeadlineExceeded)
		require.Equal(w, 100*time.Millisecond, time.Since(start))
	})
}

// However many connections are idle, a write to a hung Redis costs four read timeouts.
func TestGuardGivesUpOnHungRedis(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		rdb := w.AddClient("A", node, func(o *redis.Options) {
			o.PoolSize = 30
			o.ReadTimeout = time.Second
		}).Redis()
		node.Hang()
		for range 20 {
			go rdb.Get(ctx, "fill the pool")
		}
		w.AdvanceTo(500 * time.Millisecond)
		node.Resume()
		w.AdvanceTo(time.Second)
		require.EqualValues(w, 20, rdb.PoolStats().IdleConns)

		node.Hang()
		start := time.Now()
		err := failover.NewGuard(rdb).Write(ctx, "stock", "1", 1)
		require.ErrorContains(w, err, "outcome unknown")
		require.Equal(w, 4*time.Second, time.Since(start))
	})
}
