package choosing

import (
	"crypto/rand"
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

func TestOptimisticLockingNeedsNoLock(t *testing.T) {
	sold, stock := runConcurrently(t, "3", func(rdb redis.UniversalClient) (bool, error) {
		err := sellOptimistically(ctx, rdb, key, rand.Text())
		if errors.Is(err, errSoldOut) {
			return false, nil
		}
		return err == nil, err
	})
	assert.Equal(t, 3, sold)
	assert.Equal(t, "0", stock)
}

// B sells the last item while A is paused between its read and its write.
func TestOptimisticLockingDetectsConflict(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		a, b := w.AddClient("A", node), w.AddClient("B", node)
		node.Set(key, "1", 0)

		var errA, errB error
		a.PauseBefore(resp.Named("MULTI"))
		a.Do(func() { errA = sellOptimistically(ctx, a.Redis(), key, "order:1") })
		w.AdvanceTo(time.Second)
		b.Do(func() { errB = sellOptimistically(ctx, b.Redis(), key, "order:2") })
		w.AdvanceTo(2 * time.Second)
		a.Resume()
		w.AdvanceTo(3 * time.Second)

		assert.ErrorIs(t, errA, errSoldOut)
		assert.NoError(t, errB)
		assert.Equal(t, "0", node.Value(key))
	})
}

// A double click: B sells the last item for the same order, while A is paused at each step in turn.
func TestOptimisticLockingSellsOncePerOrder(t *testing.T) {
	for _, command := range []string{"GET", "SISMEMBER", "MULTI"} {
		t.Run("before "+command, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				node := w.AddNode("Redis")
				a, b := w.AddClient("A", node), w.AddClient("B", node)
				node.Set(key, "1", 0)

				errA := make(chan error, 1)
				a.PauseBefore(resp.Named(command))
				a.Do(func() { errA <- sellOptimistically(ctx, a.Redis(), key, "order:1") })
				assert.NoError(w, sellOptimistically(ctx, b.Redis(), key, "order:1"))
				a.Resume()

				assert.NoError(w, <-errA)
				assert.Equal(w, "0", node.Value(key))
			})
		})
	}
}

// Any other error would tell the caller to retry, which can never succeed.
func TestOptimisticLockingTreatsMissingStockAsSoldOut(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		rdb := w.AddClient("A", w.AddNode("Redis")).Redis()
		assert.ErrorIs(w, sellOptimistically(ctx, rdb, key, "order:1"), errSoldOut)
	})
}

func TestOptimisticLockingKeepsTheTTL(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(key, "5", time.Hour)
		assert.NoError(w, sellOptimistically(ctx, w.AddClient("A", node).Redis(), key, "order:1"))
		assert.Equal(w, "4", node.Value(key))
		assert.Equal(w, time.Hour, node.TTL(key).Round(time.Second))
	})
}

func TestOptimisticLockingOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		trial.Node.Set(key, "5", 0)
		err := sellOptimistically(ctx, trial.Client.Redis(), key, "order:1")
		if err != nil { // go-redis does not resend a transaction.
			assert.NotErrorIs(trial, err, errSoldOut)
			err = sellOptimistically(ctx, trial.Client.Redis(), key, "order:1")
		}
		assert.NoError(trial, err)
		assert.Equal(trial, "4", trial.Node.Value(key))
	})
}
