package choosing

import (
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/resp"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
)

func TestOptimisticLockingNeedsNoLock(t *testing.T) {
	sold, stock := runConcurrently(t, "3", func(rdb redis.UniversalClient) (bool, error) {
		err := sellOptimistically(ctx, rdb, key)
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
		a.Do(func() { errA = sellOptimistically(ctx, a.Redis(), key) })
		w.AdvanceTo(time.Second)
		b.Do(func() { errB = sellOptimistically(ctx, b.Redis(), key) })
		w.AdvanceTo(2 * time.Second)
		a.Resume()
		w.AdvanceTo(3 * time.Second)

		assert.ErrorIs(t, errA, errSoldOut)
		assert.NoError(t, errB)
		assert.Equal(t, "0", node.Value(key))
	})
}
