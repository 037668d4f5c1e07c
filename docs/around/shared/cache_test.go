package shared

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
	"example.com/redislock/internal/testenv"
)

const priceKey = "price:7"

var errDatabase = errors.New("database unavailable")

func cachedPrice(c *sim.Client, fill func(context.Context) (string, error)) (string, error) {
	return Cached(ctx, c.Redis(), watchdog.New(c.Redis()), priceKey, time.Hour, fill)
}

// Ten servers miss the same entry, and only one queries the database.
// Covers U7 in docs/faults.md.
func TestCached(t *testing.T) {
	var fills atomic.Int32
	fill := func(context.Context) (string, error) {
		fills.Add(1)
		time.Sleep(2 * time.Second)
		return "95", nil
	}
	timeline.Run(t, func(w *sim.World) {
		onTenServers(t, w, w.AddNode("Redis"), func(c *sim.Client) {
			price, err := cachedPrice(c, fill)
			assert.NoError(t, err)
			assert.Equal(t, "95", price)
		})
	})
	assert.EqualValues(t, 1, fills.Load())
}

// If the first fill fails, only its caller sees the error, and the next holder fills the cache.
func TestCachedAfterAnError(t *testing.T) {
	var fills, failures atomic.Int32
	fill := func(context.Context) (string, error) {
		time.Sleep(time.Second)
		if fills.Add(1) == 1 {
			return "", errDatabase
		}
		return "95", nil
	}
	timeline.Run(t, func(w *sim.World) {
		onTenServers(t, w, w.AddNode("Redis"), func(c *sim.Client) {
			if _, err := cachedPrice(c, fill); err != nil {
				assert.ErrorIs(t, err, errDatabase)
				failures.Add(1)
			}
		})
	})
	assert.EqualValues(t, 2, fills.Load())
	assert.EqualValues(t, 1, failures.Load())
}

func TestCachedDiscardsPartialResult(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		c := w.AddClient("A", w.AddNode("Redis"))
		price, err := cachedPrice(c, func(context.Context) (string, error) {
			return "9", errDatabase
		})
		assert.ErrorIs(t, err, errDatabase)
		assert.Empty(t, price)
	})
}

// Without a key prefix, the lock is stored in the cache entry's own key.
func TestCachedRejectsALockOnItsOwnKey(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		rdb := w.AddClient("A", node).Redis()
		locker := watchdog.New(rdb, watchdog.WithKeyPrefix(""))
		fill := func(context.Context) (string, error) { return "95", nil }

		price, err := Cached(ctx, rdb, locker, priceKey, time.Hour, fill)
		assert.ErrorContains(t, err, "key prefix")
		assert.Empty(t, price)
		assert.Empty(t, node.Value(priceKey))
	})
}

func TestCachedOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		fills := 0
		price, err := cachedPrice(trial.Client, func(context.Context) (string, error) {
			fills++
			return "95", nil
		})
		assert.NoError(trial, err)
		assert.Equal(trial, "95", price)
		assert.Equal(trial, 1, fills)
		assert.Equal(trial, "95", trial.Node.Value(priceKey))
		assert.Empty(trial, trial.Node.Value("lock:"+priceKey))
	})
}

// B changes the price and invalidates the entry during A's slow fill. Unless B holds the lock too,
// A then caches the old price.
func TestCachedWhileThePriceChanges(t *testing.T) {
	tests := []struct {
		name        string
		writerLocks bool
		want        string
	}{
		{name: "writer locks", writerLocks: true, want: "80"},
		{name: "writer does not lock", want: "95"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				node := w.AddNode("Redis")
				a, b := w.AddClient("A", node), w.AddClient("B", node)
				var price atomic.Int32
				price.Store(95)
				slowFill := func(context.Context) (string, error) {
					value := price.Load()
					time.Sleep(2 * time.Second)
					return fmt.Sprint(value), nil
				}
				update := func(ctx context.Context) error {
					price.Store(80)
					return b.Redis().Del(ctx, priceKey).Err()
				}

				a.Enqueue(func() {
					_, err := cachedPrice(a, slowFill)
					assert.NoError(t, err)
				})
				w.AdvanceTo(time.Second)
				b.Enqueue(func() {
					if !tt.writerLocks {
						assert.NoError(t, update(ctx))
						return
					}
					locker := watchdog.New(b.Redis())
					assert.NoError(t, locker.Do(ctx, priceKey, 30*time.Second, update))
				})
				w.AdvanceTo(time.Minute)

				got, err := cachedPrice(a, slowFill)
				require.NoError(t, err)
				assert.Equal(t, tt.want, got)
			})
		})
	}
}
