package spotthebug

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
)

func TestMillisecondsPassedAsSeconds(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		require.True(t, must(acquireLock(ctx, a.rdb, key, newToken())))
		assert.Equal(t, 8*time.Hour+20*time.Minute, node.TTL(key), "bug")
		assert.False(t, b.tryLock())
	})
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		require.True(t, must(setNX(ctx, a.rdb, key, newToken())))
		assert.Equal(t, 30*time.Second, node.TTL(key), "fix")
		assert.False(t, b.tryLock())
	})
}

func TestWaitOfZeroNeverTries(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		assert.False(t, must(tryFor(ctx, a.rdb, key, newToken(), 0)), "bug: the lock is free")
		assert.Empty(t, node.Value(key))
		assert.True(t, must(tryFor(ctx, a.rdb, key, newToken(), time.Second)), "a wait hides it")
		assert.NotEmpty(t, node.Value(key))
	})
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		assert.True(t, must(tryForFixed(ctx, a.rdb, key, newToken(), 0)), "fix")
		assert.NotEmpty(t, node.Value(key))
	})
}

func TestNoRetriesMeansHeld(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		assert.NoError(t, lockWithRetries(ctx, a.rdb, key, newToken(), 0))
		assert.NoError(t, lockWithRetries(ctx, b.rdb, key, newToken(), 0), "bug: two holders")

		assert.NoError(t, lockWithRetriesFixed(ctx, a.rdb, key, newToken(), 0))
		assert.ErrorIs(t, lockWithRetriesFixed(ctx, b.rdb, key, newToken(), 0), errBusy, "fix")
	})
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		node.FailCommands("LOADING Redis is loading the dataset in memory")
		err := lockWithRetriesFixed(ctx, a.rdb, key, newToken(), 1)
		assert.ErrorContains(t, err, "LOADING")
		assert.NotErrorIs(t, err, errBusy, "fix: an outage is not contention")
	})
}

func TestPrefixInOnePlaceOnly(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		assert.True(t, must(lockOrder(ctx, a.rdb, "order:1", newToken())))
		assert.True(t, must(lockOrderForBatch(ctx, b.rdb, "order:1", newToken())), "bug")
	})
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		assert.True(t, must(lockOrderFixed(ctx, a.rdb, "order:1", newToken())))
		assert.False(t, must(lockOrderFixed(ctx, b.rdb, "order:1", newToken())), "fix")
	})
}
