package failover_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/resp"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
)

// A token is accepted repeatedly until the guard has seen a higher one.
// Covers F3 in docs/faults.md.
func TestGuardRejectsOlderHolders(t *testing.T) {
	guard := failover.NewGuard(startMiniredis(t))
	require.NoError(t, guard.Write(ctx, "stock", "100", 34))
	require.NoError(t, guard.Write(ctx, "stock", "99", 34), "the same holder")
	require.ErrorIs(t, guard.Write(ctx, "stock", "old", 33), failover.ErrStale)
	require.NoError(t, guard.Write(ctx, "stock", "98", 35), "a newer holder")
	require.ErrorIs(t, guard.Write(ctx, "stock", "old", 34), failover.ErrStale)
	value, err := guard.Read(ctx, "stock", 35)
	require.NoError(t, err)
	require.Equal(t, "98", value)
}

// The newer holder's write will depend on the value that it has read.
func TestGuardReadFencesOlderHolders(t *testing.T) {
	guard := failover.NewGuard(startMiniredis(t))
	require.NoError(t, guard.Write(ctx, "stock", "100", 1))
	value, err := guard.Read(ctx, "stock", 2)
	require.NoError(t, err)
	require.Equal(t, "100", value)
	require.ErrorIs(t, guard.Write(ctx, "stock", "99", 1), failover.ErrStale)
	_, err = guard.Read(ctx, "stock", 1)
	require.ErrorIs(t, err, failover.ErrStale)
}

func TestGuardKeepsNewerOfConcurrentWrites(t *testing.T) {
	guard := failover.NewGuard(startMiniredis(t))
	races := 1000
	if sim.RaceDetector {
		races = 250 // the race detector is slow
	}
	for i := range races {
		key := fmt.Sprint("stock", i)
		var wg sync.WaitGroup
		wg.Go(func() { _ = guard.Write(ctx, key, "old", 1) })
		wg.Go(func() { _ = guard.Write(ctx, key, "new", 2) })
		wg.Wait()
		value, err := guard.Read(ctx, key, 2)
		require.NoError(t, err)
		require.Equal(t, "new", value)
	}
}

// A delayed duplicate of a holder's first write overwrites its second.
func TestGuardDoesNotOrderWritesWithSameToken(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		a := w.AddClient("A", w.AddNode("Redis"))
		guard := failover.NewGuard(a.Redis())
		late := a.DeliverLate(resp.Named("guard"))
		var first, second error
		a.Do(func() {
			first = guard.Write(ctx, "stock", "99", 34)
			second = guard.Write(ctx, "stock", "98", 34)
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
		require.Equal(w, "99", value)
	})
}

// The write's reply is lost, a newer holder reads the value, and the retry is rejected.
func TestGuardDoesNotReportStoredWriteAsStale(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		a, b := w.AddClient("A", node), w.AddClient("B", node)
		a.LoseReply(resp.Named("guard"), 1)
		a.PauseAfter(resp.Named("guard"))
		var err error
		a.Do(func() { err = failover.NewGuard(a.Redis()).Write(ctx, "stock", "99", 34) })
		value, errB := failover.NewGuard(b.Redis()).Read(ctx, "stock", 35)
		require.NoError(w, errB)
		require.Equal(w, "99", value)
		a.Resume()
		w.AdvanceTo(time.Second)
		require.ErrorContains(w, err, "outcome unknown")
		require.NotErrorIs(w, err, failover.ErrStale)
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
