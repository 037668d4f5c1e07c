package fencing_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/docs/fencing"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

const (
	counterKey = "fence:{lock:order:1}"
	day        = 24 * time.Hour
)

func TestFenceRisesAfterAnOldCounterIsDeleted(t *testing.T) {
	forBothLocks(t, func(f *counterFixture) {
		assert.False(f, f.deleteOld(), "there is no counter yet")
		before := f.mustAcquire()
		f.AdvanceTo(day - time.Second)
		assert.False(f, f.deleteOld())

		f.AdvanceTo(day + time.Second)
		assert.True(f, f.deleteOld())
		assert.Empty(f, f.node.Value(counterKey))
		assert.Greater(f, f.mustAcquire(), before)
	})
}

// A client whose clock is a week fast has raised the counter, and nobody has used it for two days.
func TestCounterAheadOfTheClockIsKept(t *testing.T) {
	forBothLocks(t, func(f *counterFixture) {
		ahead := f.mustAcquire() + (7 * day).Microseconds()
		f.node.Set(counterKey, fmt.Sprint(ahead), 0)
		f.AdvanceTo(2 * day)
		assert.False(f, f.deleteOld())
		assert.Equal(f, ahead+1, f.mustAcquire())
	})
}

// Between its two rounds, lock.go has incremented the counter, but not yet raised it to the clock.
func TestDeletionDuringAnAcquireRepeatsNoFence(t *testing.T) {
	forBothLocks(t, func(f *counterFixture) {
		before := f.mustAcquire()
		f.AdvanceTo(2 * day)
		deleteOnce := sync.OnceFunc(func() { assert.True(f, f.deleteOld()) })
		f.rdb.AddHook(sim.OnRequest(resp.Named("settle"), deleteOnce))
		fence := f.mustAcquire()
		assert.Greater(f, fence, before)
		assert.Greater(f, f.mustAcquire(), fence)
	})
}

func TestDeleteOldCounterRejectsOtherKeys(t *testing.T) {
	forBothLocks(t, func(f *counterFixture) {
		f.node.Set("stock", "7", 0)
		_, err := fencing.DeleteOldCounter(context.Background(), f.admin, "stock")
		assert.ErrorContains(f, err, "not a fencing counter")
		assert.Equal(f, "7", f.node.Value("stock"))
	})
}

func TestDeleteOldCounterOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		const recent = "4503599627370496"
		node := trial.AddNode("counters")
		node.Set(counterKey, recent, 0)
		rdb := trial.Client.Connect(node)
		deleted, err := fencing.DeleteOldCounter(context.Background(), rdb, counterKey)
		assert.NoError(trial, err)
		assert.False(trial, deleted)
		assert.Equal(trial, recent, node.Value(counterKey))
	})
}

// counterFixture is one of chapter 07's locks on one simulated node.
type counterFixture struct {
	*sim.World
	chapter    locks.Chapter
	node       *sim.Node
	rdb, admin redis.UniversalClient
}

func forBothLocks(t *testing.T, scenario func(*counterFixture)) {
	for _, ch := range []locks.Chapter{locks.Small07, locks.Production07} {
		t.Run(ch.Name(), func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				w.StartIn(2030)
				f := &counterFixture{World: w, chapter: ch, node: w.AddNode("Redis")}
				f.rdb = w.AddClient("A", f.node).Redis()
				f.admin = w.AddClient("admin", f.node).Redis()
				scenario(f)
			})
		})
	}
}

// mustAcquire acquires and releases the lock, and returns the fence.
func (f *counterFixture) mustAcquire() int64 {
	ctx := context.Background()
	lock, err := f.chapter.New(locks.Options{}, f.rdb).TryLock(ctx, "order:1", 30*time.Second)
	require.NoError(f, err)
	require.NoError(f, lock.Unlock(ctx))
	return locks.FenceOf(lock)
}

func (f *counterFixture) deleteOld() bool {
	deleted, err := fencing.DeleteOldCounter(context.Background(), f.admin, counterKey)
	assert.NoError(f, err)
	return deleted
}
