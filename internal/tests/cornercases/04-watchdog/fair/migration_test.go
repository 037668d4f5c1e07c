package fair_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/04-watchdog/fair"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// migrateSlot rejects the client's multi-key scripts between two instants, as a cluster does while
// it moves their slot.
func migrateSlot(w *sim.World, c *sim.Client, from, to time.Duration) {
	c.Redis().AddHook(sim.HookFunc(
		func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
			migrating := from <= w.Now() && w.Now() < to
			multiKey := cmd.Name() == "eval" && cmd.Args()[2] != 1 // EVAL script numkeys
			if migrating && multiKey {
				return sim.ErrorReply("TRYAGAIN Multiple keys request during rehashing of slot")
			}
			return next(ctx, cmd)
		}))
}

// The release is first refused by an outage, and its retry by the migration. Unlock then falls back
// to the single-key script.
func TestReleaseFallsBackWhenMigrationFollowsOutage(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		a := w.AddClient("A", node)
		migrateSlot(w, a, 100*time.Millisecond, time.Hour)
		lock, err := fair.New(a.Redis()).TryLock(ctx, "order:1", time.Minute)
		require.NoError(w, err)

		node.FailCommands("CLUSTERDOWN The cluster is down")
		time.AfterFunc(100*time.Millisecond, node.Recover)
		require.NoError(w, lock.Unlock(ctx))
	})
}

// A joins the queue, but acquires the lock with the single-key script during the migration. Its
// queue entry must be gone after Unlock.
func TestWaiterThatBypassedQueueLeavesNoEntry(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(redisKey, "another client", 200*time.Millisecond)
		a := w.AddClient("A", node)
		migrateSlot(w, a, 100*time.Millisecond, 2*time.Second)
		lock, err := fair.New(a.Redis()).Lock(ctx, "order:1", time.Minute)
		require.NoError(w, err)

		w.AdvanceTo(2100 * time.Millisecond)
		require.NoError(w, lock.Unlock(ctx))
		require.Zero(w, a.Redis().ZCard(ctx, queueKey).Val())
	})
}
