package failover_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
)

// After the nodes lose their counters, tokens restart and the storage rejects every new holder. To
// recover, set a majority of the counters to the highest token that the storage has seen.
func TestLostCountersMustBeRestored(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		_, a := f.newClient("A")
		stock := f.AddResource("stock", 100)
		nextToken := func() int64 {
			lock, err := a.TryLock(ctx, "order:1", ttl)
			require.NoError(f, err)
			defer func() { _ = lock.Unlock(ctx) }()
			return lock.Fence()
		}
		clientB, _ := f.newClient("B")
		for range 3 {
			last := nextToken()
			f.AdvanceTo(f.Now() + time.Second)
			require.True(f, clientB.Write(stock, 99, last))
		}
		for _, n := range f.nodes[:3] {
			n.RestartEmpty()
		}
		f.AdvanceTo(f.Now() + time.Minute)
		token := nextToken()
		require.LessOrEqual(f, token, int64(4))
		for _, n := range f.nodes {
			n.RestartEmpty()
		}
		f.AdvanceTo(f.Now() + time.Minute)
		token = nextToken()
		require.Equal(f, int64(1), token, "tokens restart at 1")
		require.False(f, clientB.Write(stock, 98, token), "the storage rejects the low token")
		for _, n := range f.nodes[:3] {
			n.Set(counterKey, "3", noTTL) // the largest token that the resource has seen
		}
		f.AdvanceTo(f.Now() + time.Minute)
		require.True(f, clientB.Write(stock, 98, nextToken()), "the counters are restored")
	})
}

// N3 loses both A's key and its counter, so B acquires the lock with A's token. The storage cannot
// tell the two holders apart.
func TestEmptyRestartDuplicatesToken(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		clientA, a := f.newClient("A")
		clientB, b := f.newClient("B")
		stock := f.AddResource("stock", 100)
		f.nodes[3].Crash()
		f.nodes[4].Crash()
		lockA, err := a.TryLock(ctx, "order:1", ttl) // on N1, N2 and N3
		require.NoError(f, err)
		f.AdvanceTo(time.Second)
		f.nodes[2].RestartEmpty()
		f.nodes[3].Restart()
		f.nodes[4].Restart()
		f.AdvanceTo(2 * time.Second)
		lockB, err := b.TryLock(ctx, "order:1", ttl) // on N3, N4 and N5
		require.NoError(f, err)
		require.NoError(f, lockA.Context().Err(), "both hold the lock")
		require.Equal(f, lockA.Fence(), lockB.Fence())
		require.True(f, clientB.Write(stock, 99, lockB.Fence()))
		require.True(f, clientA.Write(stock, 50, lockA.Fence()), "the stale write is accepted")
		_ = lockA.Unlock(ctx)
		_ = lockB.Unlock(ctx)
	})
}

// All nodes restart empty. B gets A's old token, so the storage accepts A's delayed write.
func TestLostCountersReissueOldToken(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		clientA, a := f.newClient("A")
		clientB, b := f.newClient("B")
		stock := f.AddResource("stock", 100)
		old, err := a.TryLock(ctx, "order:1", ttl)
		require.NoError(f, err)
		require.True(f, clientA.Write(stock, 99, old.Fence()))
		require.NoError(f, old.Unlock(ctx))
		for _, n := range f.nodes {
			n.RestartEmpty()
		}
		f.AdvanceTo(time.Minute)
		lock, err := b.TryLock(ctx, "order:1", ttl)
		require.NoError(f, err)
		require.Equal(f, old.Fence(), lock.Fence())
		require.True(f, clientB.Write(stock, 98, lock.Fence()))
		require.True(f, clientA.Write(stock, 50, old.Fence()), "the stale write is accepted")
		require.NoError(f, lock.Unlock(ctx))
	})
}

// N3's clock jumps during A's second round, and B acquires and releases with a higher token. A then
// acquires the lock, but the storage rejects its writes.
func TestOvertakenHolderHasStaleToken(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		clientA, a := f.newClient("A", failover.WithRequestTimeout(5*time.Second))
		clientB, b := f.newClient("B")
		stock := f.AddResource("stock", 100)
		f.nodes[2].Set(counterKey, "4", noTTL)
		f.nodes[3].Crash()
		f.nodes[4].Crash()
		clientA.PauseBefore(settles)
		var lockA *failover.Lock
		var err error
		clientA.Do(func() { lockA, err = a.TryLock(ctx, "order:1", ttl) }) // on N1, N2 and N3
		f.nodes[0].Hang()
		f.nodes[1].Hang()
		f.AdvanceTo(time.Second)
		clientA.Resume() // only N3 confirms the token
		f.AdvanceTo(2 * time.Second)
		require.Nil(f, lockA)
		f.nodes[2].JumpClock(time.Minute)
		f.nodes[3].Restart()
		f.nodes[4].Restart()
		lockB, errB := b.TryLock(ctx, "order:1", ttl) // on N3, N4 and N5
		require.NoError(f, errB)
		require.True(f, clientB.Write(stock, 99, lockB.Fence()))
		require.NoError(f, lockB.Unlock(ctx))
		f.AdvanceTo(3 * time.Second)
		f.nodes[0].Resume()
		f.nodes[1].Resume()
		f.AdvanceTo(4 * time.Second)
		require.NoError(f, err)
		require.Less(f, lockA.Fence(), lockB.Fence())
		require.False(f, clientA.Write(stock, 98, lockA.Fence()),
			"A holds the lock with a stale token")
		_ = lockA.Unlock(ctx)
	})
}
