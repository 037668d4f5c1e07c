package failover_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	storage "example.com/redislock/07-failover-demo"
	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

var bothLocks = []locks.Chapter{locks.Small07, locks.Production07}

// forBothLocks runs a scenario that begins in the given year, with each lock of chapter 07.
func forBothLocks(t *testing.T, year int, scenario func(*fixture, locks.Chapter)) {
	for _, ch := range bothLocks {
		t.Run(ch.Name(), func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				w.StartIn(year)
				f := newFixture(w)
				f.connect("A")
				scenario(f, ch)
			})
		})
	}
}

// nextFence acquires and releases the lock, and then lets a millisecond pass.
func (f *fixture) nextFence(ch locks.Chapter) int64 {
	lock, err := ch.New(locks.Options{}, f.links...).TryLock(ctx, "order:1", ttl)
	require.NoError(f, err)
	require.NoError(f, lock.Unlock(ctx))
	f.AdvanceTo(f.Now() + time.Millisecond)
	return locks.FenceOf(lock)
}

func (f *fixture) loseCounters() {
	for _, node := range f.nodes {
		node.Delete(counterKey)
	}
}

// Stored fences depend on the epoch and the unit, so neither may ever change.
func TestFenceIsAtLeastTheMicrosecondsSince2025(t *testing.T) {
	forBothLocks(t, 2026, func(f *fixture, ch locks.Chapter) {
		start, fence := (365 * 24 * time.Hour).Microseconds(), f.nextFence(ch)
		assert.GreaterOrEqual(f, fence, start)
		assert.Less(f, fence, start+1000, "the acquire takes less than a millisecond")
	})
}

func TestFenceRisesAfterAllCountersAreLost(t *testing.T) {
	forBothLocks(t, 2030, func(f *fixture, ch locks.Chapter) {
		for _, successor := range bothLocks {
			before := f.nextFence(ch)
			f.loseCounters()
			assert.Greater(f, f.nextFence(successor), before, successor.Name())
		}
	})
}

// A client whose clock is an hour ahead has raised the counters. The others continue from there,
// but if the counters are lost within that hour, the storage rejects them until it is over.
func TestFastClockMattersOnlyAfterALoss(t *testing.T) {
	forBothLocks(t, 2030, func(f *fixture, ch locks.Chapter) {
		db := f.AddClient("B", f.AddNode("storage")).Redis()
		accepts := func(fence int64) bool {
			accepted, err := storage.Write(ctx, db, "order:1", "paid", fence)
			require.NoError(f, err)
			return accepted
		}
		ahead := f.nextFence(ch) + time.Hour.Microseconds()
		require.True(f, accepts(ahead))
		for _, node := range f.nodes {
			node.Set(counterKey, fmt.Sprint(ahead), noTTL)
		}
		assert.Equal(f, ahead+1, f.nextFence(ch))

		f.AdvanceTo(time.Minute)
		f.loseCounters()
		assert.False(f, accepts(f.nextFence(ch)))
		f.AdvanceTo(time.Hour - time.Second)
		assert.False(f, accepts(f.nextFence(ch)))
		f.AdvanceTo(time.Hour + time.Second)
		assert.True(f, accepts(f.nextFence(ch)))
	})
}

// Without the cap, a clock in the far future would use up the integers that Lua can count.
func TestFloorIsCapped(t *testing.T) {
	forBothLocks(t, 2250, func(f *fixture, ch locks.Chapter) {
		assert.EqualValues(f, int64(1<<52), f.nextFence(ch))
		assert.EqualValues(f, int64(1<<52+1), f.nextFence(ch))
	})
}

func TestFloorCostsNoRoundTrip(t *testing.T) {
	const roundTrip = 10 * time.Millisecond
	forBothLocks(t, 2030, func(f *fixture, ch locks.Chapter) {
		f.nextFence(ch) // connects
		for _, link := range f.links {
			link.AddHook(sim.Delay(roundTrip))
		}
		want := roundTrip
		if ch.IsSmall {
			want = 2 * roundTrip // It always settles.
		}
		start := time.Now()
		lock, err := ch.New(locks.Options{}, f.links...).TryLock(ctx, "order:1", ttl)
		require.NoError(f, err)
		assert.Equal(f, want, time.Since(start).Round(time.Millisecond))
		assert.NoError(f, lock.Unlock(ctx))
	})
}

// With different floors, the counters would disagree and need a second round. This test needs the
// real clock, which moves between the nodes' commands.
func TestAllNodesGetTheSameFloor(t *testing.T) {
	first, second := startMiniredis(t), startMiniredis(t)
	locker, err := failover.New([]redis.UniversalClient{first, second}, longTimeout)
	require.NoError(t, err)
	first.AddHook(sim.OnRequest(settles, func() { assert.Fail(t, "there was a second round") }))
	for range 20 {
		require.NoError(t, locker.Do(ctx, "order:1", ttl, func(context.Context) error { return nil }))
	}
}
