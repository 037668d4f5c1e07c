package failover_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// After the nodes lose their counters, tokens restart and the storage rejects every new holder. To
// recover, set a majority of the counters to the highest token that the storage has seen.
func TestLostCountersMustBeRestored(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		f := newFixture(w)
		_, a := f.newClient("A")
		stock := w.AddResource("stock", 100)
		nextToken := func() int64 {
			lock, err := a.TryLock(ctx, "order:1", ttl)
			require.NoError(w, err)
			defer func() { _ = lock.Unlock(ctx) }()
			return lock.Fence()
		}
		clientB, _ := f.newClient("B")
		for range 3 {
			last := nextToken()
			w.AdvanceTo(w.Now() + time.Second)
			require.True(w, clientB.Write(stock, 99, last))
		}
		for _, n := range f.nodes[:3] {
			n.RestartEmpty()
		}
		w.AdvanceTo(w.Now() + time.Minute)
		token := nextToken()
		require.LessOrEqual(w, token, int64(4))
		for _, n := range f.nodes {
			n.RestartEmpty()
		}
		w.AdvanceTo(w.Now() + time.Minute)
		token = nextToken()
		require.Equal(w, int64(1), token, "tokens restart at 1")
		require.False(w, clientB.Write(stock, 98, token), "the storage rejects the low token")
		for _, n := range f.nodes[:3] {
			n.Set(counterKey, "3", noTTL) // the largest token that the resource has seen
		}
		w.AdvanceTo(w.Now() + time.Minute)
		require.True(w, clientB.Write(stock, 98, nextToken()), "the counters are restored")
	})
}

// N3 loses both A's key and its counter, so B acquires the lock with A's token. The storage cannot
// tell the two holders apart.
func TestEmptyRestartDuplicatesToken(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		f := newFixture(w)
		clientA, a := f.newClient("A")
		clientB, b := f.newClient("B")
		stock := w.AddResource("stock", 100)
		f.nodes[3].Crash()
		f.nodes[4].Crash()
		lockA, err := a.TryLock(ctx, "order:1", ttl) // on N1, N2 and N3
		require.NoError(w, err)
		w.AdvanceTo(time.Second)
		f.nodes[2].RestartEmpty()
		f.nodes[3].Restart()
		f.nodes[4].Restart()
		w.AdvanceTo(2 * time.Second)
		lockB, err := b.TryLock(ctx, "order:1", ttl) // on N3, N4 and N5
		require.NoError(w, err)
		require.NoError(w, lockA.Context().Err(), "both hold the lock")
		require.Equal(w, lockA.Fence(), lockB.Fence())
		require.True(w, clientB.Write(stock, 99, lockB.Fence()))
		require.True(w, clientA.Write(stock, 50, lockA.Fence()), "the stale write is accepted")
		_ = lockA.Unlock(ctx)
		_ = lockB.Unlock(ctx)
	})
}

// All nodes restart empty. B gets A's old token, so the storage accepts A's delayed write.
func TestLostCountersReissueOldToken(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		f := newFixture(w)
		clientA, a := f.newClient("A")
		clientB, b := f.newClient("B")
		stock := w.AddResource("stock", 100)
		old, err := a.TryLock(ctx, "order:1", ttl)
		require.NoError(w, err)
		require.True(w, clientA.Write(stock, 99, old.Fence()))
		require.NoError(w, old.Unlock(ctx))
		for _, n := range f.nodes {
			n.RestartEmpty()
		}
		w.AdvanceTo(time.Minute)
		lock, err := b.TryLock(ctx, "order:1", ttl)
		require.NoError(w, err)
		require.Equal(w, old.Fence(), lock.Fence())
		require.True(w, clientB.Write(stock, 98, lock.Fence()))
		require.True(w, clientA.Write(stock, 50, old.Fence()), "the stale write is accepted")
		require.NoError(w, lock.Unlock(ctx))
	})
}

// N3's clock jumps during A's second round, and B acquires and releases with a higher token. A then
// acquires the lock, but the storage rejects its writes.
func TestOvertakenHolderHasStaleToken(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		f := newFixture(w)
		clientA, a := f.newClient("A", failover.WithRequestTimeout(5*time.Second))
		clientB, b := f.newClient("B")
		stock := w.AddResource("stock", 100)
		f.nodes[2].Set(counterKey, "4", noTTL)
		f.nodes[3].Crash()
		f.nodes[4].Crash()
		clientA.PauseBefore(settles)
		var lockA *failover.Lock
		var err error
		clientA.Do(func() { lockA, err = a.TryLock(ctx, "order:1", ttl) }) // on N1, N2 and N3
		f.nodes[0].Hang()
		f.nodes[1].Hang()
		w.AdvanceTo(time.Second)
		clientA.Resume() // only N3 confirms the token
		w.AdvanceTo(2 * time.Second)
		require.Nil(w, lockA)
		f.nodes[2].JumpClock(time.Minute)
		f.nodes[3].Restart()
		f.nodes[4].Restart()
		lockB, errB := b.TryLock(ctx, "order:1", ttl) // on N3, N4 and N5
		require.NoError(w, errB)
		require.True(w, clientB.Write(stock, 99, lockB.Fence()))
		require.NoError(w, lockB.Unlock(ctx))
		w.AdvanceTo(3 * time.Second)
		f.nodes[0].Resume()
		f.nodes[1].Resume()
		w.AdvanceTo(4 * time.Second)
		require.NoError(w, err)
		require.Less(w, lockA.Fence(), lockB.Fence())
		require.False(w, clientA.Write(stock, 98, lockA.Fence()),
			"A holds the lock with a stale token")
		_ = lockA.Unlock(ctx)
	})
}
