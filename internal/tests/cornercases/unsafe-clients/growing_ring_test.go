package clients_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

const ringRefusal = "a Ring without a single fixed shard is unsafe"

// forEachLock runs test with each production lock, whose Locker is created on a ringOfOne.
func forEachLock(t *testing.T, test func(*testing.T, locks.Locker, redis.UniversalClient)) {
	for _, ch := range locks.Production {
		t.Run(ch.Name(), func(t *testing.T) {
			ring := ringOfOne(t)
			test(t, ch.New(locks.Options{RequestTimeout: 10 * time.Second}, ring), ring)
		})
	}
}

func TestGrownRingRefusesAcquiresButSendsReleases(t *testing.T) {
	forEachLock(t, func(t *testing.T, locker locks.Locker, ring redis.UniversalClient) {
		held, err := locker.TryLock(t.Context(), "order:1", time.Hour)
		require.NoError(t, err)
		addShard(t, ring)
		var scripts scriptCounter
		ring.AddHook(&scripts)

		_, err = locker.TryLock(t.Context(), "order:1", time.Hour)
		assert.ErrorContains(t, err, ringRefusal)
		assert.Zero(t, scripts.Load())
		_ = held.Unlock(t.Context()) // The key may now belong to the new shard.
		assert.EqualValues(t, 1, scripts.Load())
	})
}

// The Ring grows when the waiter has received its first reply.
func TestGrownRingEndsAWait(t *testing.T) {
	forEachLock(t, func(t *testing.T, locker locks.Locker, ring redis.UniversalClient) {
		require.NoError(t, ring.Set(t.Context(), "lock:order:1", "another token", time.Hour).Err())
		var acquires atomic.Int32
		ring.AddHook(sim.HookFunc(
			func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				err := next(ctx, cmd)
				if resp.Acquires(sim.Args(cmd)) && acquires.Add(1) == 1 {
					addShard(t, ring)
				}
				return err
			}))

		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		_, err := locker.Lock(ctx, "order:1", time.Hour)
		assert.ErrorContains(t, err, ringRefusal)
		assert.EqualValues(t, 1, acquires.Load())
	})
}

// growAtNextScript adds a shard after the caller's check, but before its script is routed.
func growAtNextScript(t *testing.T, ring redis.UniversalClient) {
	isScript := func(args []string) bool { return args[0] == "eval" }
	ring.AddHook(sim.OnRequest(isScript, sync.OnceFunc(func() { addShard(t, ring) })))
}

func TestRingThatGrowsDuringAnAcquireGrantsNothing(t *testing.T) {
	forEachLock(t, func(t *testing.T, locker locks.Locker, ring redis.UniversalClient) {
		growAtNextScript(t, ring)
		_, err := locker.TryLock(t.Context(), "order:1", time.Hour)
		assert.ErrorContains(t, err, ringRefusal)
		rolledBack := func() bool { return ring.Exists(t.Context(), "lock:order:1").Val() == 0 }
		assert.Eventually(t, rolledBack, 5*time.Second, time.Millisecond)
	})
}

func TestOneGrownRingStopsAQuorum(t *testing.T) {
	for _, ch := range []locks.Chapter{locks.Production06, locks.Production07} {
		ring := ringOfOne(t)
		locker := ch.New(locks.Options{}, plain(t), plain(t), ring)
		addShard(t, ring)
		_, err := locker.TryLock(t.Context(), "order:1", time.Hour)
		assert.ErrorContains(t, err, "node 3: "+ringRefusal, ch.Name())
	}
}

func TestGuardRefusesAGrownRing(t *testing.T) {
	ring := ringOfOne(t)
	guard := failover.NewGuard(ring)
	require.NoError(t, guard.Write(t.Context(), "stock", "99", 2))

	growAtNextScript(t, ring)
	_, err := guard.Read(t.Context(), "stock", 2)
	assert.ErrorContains(t, err, ringRefusal)

	var scripts scriptCounter
	ring.AddHook(&scripts)
	assert.ErrorContains(t, guard.Write(t.Context(), "stock", "stale", 1), ringRefusal)
	assert.Zero(t, scripts.Load())
}
