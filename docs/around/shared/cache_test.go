package shared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

const priceKey = "price:7"

var errDatabase = errors.New("database unavailable")

func cachedPrice(c *sim.Client, fill func(context.Context) (string, error)) (string, error) {
	return Cached(ctx, c.Redis(), watchdog.New(c.Redis()), priceKey, time.Hour, fill)
}

func invalidatePrice(c *sim.Client) error {
	return Invalidate(ctx, c.Redis(), watchdog.New(c.Redis()), priceKey)
}

func fill95(context.Context) (string, error) { return "95", nil }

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
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
		locker := watchdog.New(a.Redis(), watchdog.WithKeyPrefix(""))

		price, err := Cached(ctx, a.Redis(), locker, priceKey, time.Hour, fill95)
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
		assert.Greater(trial, trial.Node.TTL(priceKey), 59*time.Minute)
		assert.Empty(trial, trial.Node.Value("lock:"+priceKey))
	})
}

// The caller gives up while the reply to SET is on its way.
func TestCachedAfterTheCallerCancels(t *testing.T) {
	tests := []struct {
		name     string
		loseLock bool
		want     string
	}{
		{name: "the value stays", want: "95"},
		{name: "after a loss, it is deleted", loseLock: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
				requestCtx, hangUp := context.WithCancel(ctx)
				defer hangUp()
				a.PauseAfter(resp.Named("SET"))
				a.Do(func() {
					locker := watchdog.New(a.Redis())
					_, err := Cached(requestCtx, a.Redis(), locker, priceKey, time.Hour, fill95)
					assert.NoError(t, err)
				})
				require.Equal(t, "95", node.Value(priceKey))

				hangUp()
				if tt.loseLock {
					node.Delete("lock:" + priceKey)
				}
				a.Resume()
				w.AdvanceTo(time.Second)
				assert.Equal(t, tt.want, node.Value(priceKey))
				assert.Empty(t, node.Value("lock:"+priceKey))
				w.AdvanceTo(59 * time.Minute)
				assert.Equal(t, tt.want, node.Value(priceKey))
			})
		})
	}
}

// A stores the old price after Invalidate, and cannot delete it again.
func TestCachedAfterALossAndAPartition(t *testing.T) {
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, b *sim.Client) {
		a.PauseBefore(resp.Named("SET"))
		a.PauseBefore(resp.Extends)
		a.Do(func() { _, _ = cachedPrice(a, fill95) })

		node.Delete("lock:" + priceKey)
		require.NoError(t, invalidatePrice(b))
		a.Resume()
		a.Partition()
		a.Resume()
		require.Equal(t, "95", node.Value(priceKey))
		w.AdvanceTo(5 * time.Second)
		assert.Empty(t, node.Value(priceKey))
	})
}

// go-redis resends A's SET, and the first send arrives after Invalidate.
func TestCachedAfterADelayedSET(t *testing.T) {
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, b *sim.Client) {
		late := a.DeliverLate(resp.Named("SET"))
		_, err := cachedPrice(a, fill95)
		require.NoError(t, err)
		require.Equal(t, time.Hour, node.TTL(priceKey))
		require.NoError(t, invalidatePrice(b))

		late.Deliver()
		require.Equal(t, "95", node.Value(priceKey))
		w.AdvanceTo(w.Now() + 5*time.Second)
		assert.Empty(t, node.Value(priceKey))
	})
}

// A's confirmation of the old price arrives after Invalidate, and perhaps after the next fill.
func TestCachedAfterADelayedConfirmation(t *testing.T) {
	for _, next := range []string{"", "80"} {
		t.Run("the entry is "+cmp.Or(next, "missing"), func(t *testing.T) {
			withTwoClients(t, func(w *sim.World, node *sim.Node, a, b *sim.Client) {
				late := a.DeliverLate(resp.Named("confirm"))
				_, err := cachedPrice(a, fill95)
				require.NoError(t, err)
				require.NoError(t, invalidatePrice(b))
				if next != "" {
					node.Set(priceKey, next, time.Minute)
				}
				ttl := node.TTL(priceKey)

				late.Deliver()
				assert.Equal(t, next, node.Value(priceKey))
				assert.Equal(t, ttl, node.TTL(priceKey))
			})
		})
	}
}

// The path to the cache stalls, and the locks are on another Redis. A confirmation would wait
// behind the SET, so it would delay the caller, and then give the old price its full TTL.
func TestCachedDoesNotConfirmAnUnansweredSET(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		locks, cache := w.AddNode("Locks"), w.AddNode("Cache")
		a, b := w.AddClient("A", locks), w.AddClient("B", locks)
		rdb := a.Connect(cache, func(o *redis.Options) { o.ContextTimeoutEnabled = true })
		late := a.DeliverLate(resp.Named("SET"))
		a.DeliverLate(resp.Named("confirm"))
		ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
		defer cancel()

		price, err := Cached(ctx, rdb, watchdog.New(a.Redis()), priceKey, time.Hour, fill95)
		require.NoError(t, err)
		assert.Equal(t, "95", price)
		assert.Less(t, w.Now(), 201*time.Millisecond, "Cached waited for a confirmation")

		require.NoError(t, Invalidate(ctx, b.Connect(cache), watchdog.New(b.Redis()), priceKey))
		late.Deliver()
		assert.Equal(t, 5*time.Second, cache.TTL(priceKey))
	})
}

// A crash before the confirmation must not let an entry outlive a short TTL.
func TestCachedNeverStoresForLongerThanAsked(t *testing.T) {
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
		a.CrashAfter(resp.Named("SET"))
		a.Do(func() {
			_, _ = Cached(ctx, a.Redis(), watchdog.New(a.Redis()), priceKey, time.Second, fill95)
		})
		assert.Equal(t, time.Second, node.TTL(priceKey))
	})
}

func TestCachedSetsTheTTL(t *testing.T) {
	for _, ttl := range []time.Duration{0, time.Second, 5 * time.Second, time.Hour} {
		t.Run(ttl.String(), func(t *testing.T) {
			withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
				_, err := Cached(ctx, a.Redis(), watchdog.New(a.Redis()), priceKey, ttl, fill95)
				require.NoError(t, err)
				assert.Equal(t, "95", node.Value(priceKey))
				assert.Equal(t, cmp.Or(ttl, sim.Forever), node.TTL(priceKey))
			})
		})
	}
}

// A negative TTL, as from time.Until of a past time, means that the value has already expired.
func TestCachedDoesNotStoreAnExpiredValue(t *testing.T) {
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
		locker := watchdog.New(a.Redis())
		price, err := Cached(ctx, a.Redis(), locker, priceKey, -time.Second, fill95)
		require.NoError(t, err)
		assert.Equal(t, "95", price)
		assert.Empty(t, node.Value(priceKey))
	})
}

// A slow confirmation still counts. One that is too slow costs another fill, but fails no call.
func TestCachedWithASlowConfirmation(t *testing.T) {
	for delay, want := range map[time.Duration]time.Duration{
		4 * time.Second: time.Hour,
		6 * time.Second: 0,
	} {
		t.Run(delay.String(), func(t *testing.T) {
			withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
				a.PauseBefore(resp.Named("confirm"))
				var price string
				var err error
				a.Do(func() { price, err = cachedPrice(a, fill95) })
				w.AdvanceTo(delay)
				a.Resume()

				require.NoError(t, err)
				assert.Equal(t, "95", price)
				assert.Equal(t, want, node.TTL(priceKey))
			})
		})
	}
}

// No hash tag can put a second key into this key's slot, so Cached must not need one.
func TestCachedWhileItsSlotMigrates(t *testing.T) {
	const key = "search:{}"
	cluster := redistest.StartCluster(t)
	rdb := cluster.Client(t)
	locker := watchdog.New(redistest.Start(t).Client(t), watchdog.WithRequestTimeout(5*time.Second))

	cluster.BeginMigration(key)
	_, err := Cached(ctx, rdb, locker, key, time.Hour, fill95)
	require.NoError(t, err)
	assert.Equal(t, "95", rdb.Get(ctx, key).Val())
	assert.InDelta(t, 60, rdb.TTL(ctx, key).Val().Minutes(), 1)
}

// B changes the price while A's slow fill is returning the old one.
func TestInvalidateDuringAFill(t *testing.T) {
	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	tests := []struct {
		name      string
		writerCtx context.Context
		loseLock  bool
		loseReply bool // to the fill's SET
	}{
		{name: "no fault", writerCtx: ctx},
		{name: "the writer's request is cancelled", writerCtx: cancelled},
		{name: "the fill loses its lock", writerCtx: ctx, loseLock: true},
		{name: "it also loses a reply", writerCtx: ctx, loseLock: true, loseReply: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withTwoClients(t, func(w *sim.World, node *sim.Node, a, b *sim.Client) {
				var price atomic.Int32
				price.Store(95)
				slowFill := func(context.Context) (string, error) {
					value := price.Load()
					time.Sleep(2 * time.Second)
					return fmt.Sprint(value), nil
				}
				a.Enqueue(func() {
					_, err := cachedPrice(a, slowFill)
					assert.NoError(t, err)
				})
				w.AdvanceTo(time.Second)
				if tt.loseLock {
					node.Delete("lock:" + priceKey)
				}
				if tt.loseReply {
					a.LoseReply(resp.Named("SET"), 4) // every attempt of go-redis
				}

				price.Store(80)
				locker := watchdog.New(b.Redis())
				assert.NoError(t, Invalidate(tt.writerCtx, b.Redis(), locker, priceKey))
				w.AdvanceTo(5 * time.Second) // before an unconfirmed value would expire

				got, err := cachedPrice(a, slowFill)
				require.NoError(t, err)
				assert.Equal(t, "80", got)
				assert.Equal(t, "80", node.Value(priceKey))
			})
		})
	}
}

func TestInvalidateOutwaitsACrashedFill(t *testing.T) {
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, b *sim.Client) {
		a.CrashAfter(resp.Named("confirm"))
		a.Do(func() { _, _ = cachedPrice(a, fill95) })
		require.Equal(t, time.Hour, node.TTL(priceKey))
		require.NotEmpty(t, node.Value("lock:"+priceKey))

		assert.NoError(t, invalidatePrice(b))
		assert.Empty(t, node.Value(priceKey))
	})
}

func TestInvalidateReportsAHungFill(t *testing.T) {
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
		node.Set("lock:"+priceKey, "a hung fill", time.Hour)
		node.Set(priceKey, "95", time.Hour)
		assert.ErrorIs(t, invalidatePrice(a), watchdog.ErrNotAcquired)
		assert.Equal(t, time.Minute, w.Now())
		assert.Empty(t, node.Value(priceKey), "the DEL must not share the wait's deadline")
	})
}

// A full Redis refuses the lock, but accepts DEL.
func TestInvalidateOnAFullRedis(t *testing.T) {
	rdb := redistest.Start(t, "--maxmemory-policy", "noeviction").Client(t)
	locker := watchdog.New(rdb, watchdog.WithRequestTimeout(5*time.Second))
	require.NoError(t, rdb.Set(ctx, priceKey, "95", time.Hour).Err())
	require.NoError(t, rdb.ConfigSet(ctx, "maxmemory", "1").Err())

	assert.ErrorContains(t, Invalidate(ctx, rdb, locker, priceKey), "OOM")
	assert.ErrorIs(t, rdb.Get(ctx, priceKey).Err(), redis.Nil)
}

// The lock retries for longer than go-redis does, so a DEL before the lock would fail.
func TestInvalidateRidesOutARestart(t *testing.T) {
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
		node.Set(priceKey, "95", time.Hour)
		node.FailCommands("LOADING Redis is loading the dataset in memory")
		time.AfterFunc(time.Second, node.Recover)

		assert.NoError(t, invalidatePrice(a))
		assert.Empty(t, node.Value(priceKey))
	})
}

// B reads the entry just before A acquires its lock. If A had already deleted the entry, B would
// fill it, and A would delete the new value.
func TestInvalidateCausesOneFill(t *testing.T) {
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, b *sim.Client) {
		node.Set(priceKey, "95", time.Hour)
		fills := 0
		fill := func(context.Context) (string, error) {
			fills++
			return "80", nil
		}
		a.PauseBefore(resp.Named("acquire"))
		a.Do(func() {
			assert.NoError(t, invalidatePrice(a))
		})
		_, err := cachedPrice(b, fill)
		require.NoError(t, err)
		a.Resume()

		price, err := cachedPrice(b, fill)
		require.NoError(t, err)
		assert.Equal(t, "80", price)
		assert.Equal(t, 1, fills)
	})
}

func TestInvalidateOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		trial.Node.Set(priceKey, "95", time.Hour)
		assert.NoError(trial, invalidatePrice(trial.Client))
		assert.Empty(trial, trial.Node.Value(priceKey))
		assert.Empty(trial, trial.Node.Value("lock:"+priceKey))
	})
}
