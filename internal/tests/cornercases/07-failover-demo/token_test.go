package failover_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/sim"
)

func TestTokensIncreaseAcrossQuorums(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		_, a := f.newClient("A")
		_, b := f.newClient("B")
		var last int64
		times := 50
		if sim.RaceDetector {
			times = 15 // the race detector is slow
		}
		for i := range times {
			down := []*sim.Node{f.nodes[i%5], f.nodes[(i*3+1)%5]} // a different minority each time
			for _, n := range down {
				n.Crash()
			}
			locker := a
			if i%2 == 1 {
				locker = b
			}
			waitCtx, cancel := context.WithTimeout(ctx, time.Minute)
			lock, err := locker.Lock(waitCtx, "order:1", ttl)
			cancel()
			require.NoError(f, err)
			require.Greater(f, lock.Fence(), last)
			last = lock.Fence()
			_ = lock.Unlock(ctx)
			for _, n := range down {
				n.Restart()
			}
			time.Sleep(time.Minute) // let leftover keys expire
		}
	})
}

// Only a new acquisition gets a new fencing token.
// Covers F4 in docs/faults.md.
func TestRenewalKeepsTheToken(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		_, a := f.newClient("A")
		lock, err := a.TryLock(ctx, "order:1", ttl)
		require.NoError(f, err)
		fence := lock.Fence()
		require.NoError(f, lock.Extend(ctx, time.Minute))
		f.AdvanceTo(5 * time.Minute)
		require.NoError(f, lock.Context().Err())
		require.Equal(f, fence, lock.Fence())
		require.NoError(f, lock.Unlock(ctx))
	})
}

// An operator might restore the counters to a wrong value.
func TestNegativeCountersGiveUniqueTokens(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		_, a := f.newClient("A")
		for _, n := range f.nodes {
			n.Set(counterKey, "-5", noTTL)
		}
		seen := map[int64]bool{}
		for range 10 {
			if lock, err := a.TryLock(ctx, "order:1", ttl); err == nil {
				require.False(f, seen[lock.Fence()], "%d again", lock.Fence())
				seen[lock.Fence()] = true
				require.NoError(f, lock.Unlock(ctx))
			}
		}
		require.NotEmpty(f, seen)
	})
}

// Lua's numbers are floats, so a counter restored from a timestamp must never pass through one.
func TestLargeFencingTokensAreExact(t *testing.T) {
	const restored int64 = 1798000000123456789
	var clients []redis.UniversalClient
	for i := range int64(3) {
		rdb := startMiniredis(t)
		// The counters differ, so that the first acquisition needs the second round.
		require.NoError(t, rdb.Set(ctx, counterKey, restored+i, 0).Err())
		clients = append(clients, rdb)
	}
	locker, err := failover.New(clients, longTimeout)
	require.NoError(t, err)
	guard := failover.NewGuard(clients[0])

	previous := restored
	for range 3 {
		lock, err := locker.Lock(ctx, "order:1", time.Minute)
		require.NoError(t, err)
		require.NoError(t, lock.Unlock(ctx))
		require.Greater(t, lock.Fence(), previous)
		require.Less(t, lock.Fence(), restored+10)
		require.NoError(t, guard.Write(ctx, "stock", "new", lock.Fence()))
		require.ErrorIs(t, guard.Write(ctx, "stock", "old", previous), failover.ErrStale)
		previous = lock.Fence()
	}
}
