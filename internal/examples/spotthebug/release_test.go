package spotthebug

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
)

func TestReleaseErrorsSwallowed(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		token := a.mustLock()

		node.FailCommands("LOADING Redis is loading the dataset in memory")
		assert.False(t, tryRelease(ctx, a.rdb, key, token), "bug: false for an outage")
		err := release(ctx, a.rdb, key, token)
		assert.ErrorContains(t, err, "outcome unknown", "fix")
		assert.NotErrorIs(t, err, errExpired)
		assert.NotErrorIs(t, err, errStolen)
		node.Recover()

		w.AdvanceTo(31 * time.Second)
		assert.False(t, tryRelease(ctx, a.rdb, key, token), "bug: false for an expired lock")
		assert.ErrorIs(t, release(ctx, a.rdb, key, token), errExpired, "fix")

		require.True(t, b.tryLock())
		assert.False(t, tryRelease(ctx, a.rdb, key, token), "bug: false for B's lock")
		assert.ErrorIs(t, release(ctx, a.rdb, key, token), errStolen, "fix")
	})
}

func TestOneIDPerObject(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		shared := newMutex(a.rdb, key)
		require.True(t, must(shared.tryLock(ctx)), "first request")
		w.AdvanceTo(31 * time.Second)
		require.True(t, must(shared.tryLock(ctx)), "second request")
		w.AdvanceTo(32 * time.Second)
		assert.NoError(t, shared.unlock(ctx), "first request")
		w.AdvanceTo(33 * time.Second)
		assert.True(t, b.tryLock(), "bug: B overlaps with the second request")
	})
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		first := must(acquire(ctx, a.rdb, key))
		w.AdvanceTo(31 * time.Second)
		must(acquire(ctx, a.rdb, key))
		w.AdvanceTo(32 * time.Second)
		assert.ErrorIs(t, first.unlock(ctx), errStolen)
		w.AdvanceTo(33 * time.Second)
		assert.False(t, b.tryLock(), "fix")
	})
}

// handlerFunc is handle or its fix.
type handlerFunc func(context.Context, *redis.Client, string, func(context.Context) error) error

func TestUnlockOnTheRequestsContext(t *testing.T) {
	releases := func(serve handlerFunc) (released bool) {
		withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
			request, cancel := context.WithCancel(ctx)
			defer cancel()
			err := serve(request, a.rdb, key, func(ctx context.Context) error {
				cancel() // The user closes the page.
				return ctx.Err()
			})
			require.ErrorIs(t, err, context.Canceled)
			w.AdvanceTo(time.Second)
			released = b.tryLock()
		})
		return released
	}
	assert.False(t, releases(handle), "bug")
	assert.True(t, releases(handleFixed), "fix")
}

func TestFixedHandlerReportsAnExpiredLock(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		err := handleFixed(ctx, a.rdb, key, func(context.Context) error {
			w.AdvanceTo(31 * time.Second)
			return nil
		})
		assert.ErrorIs(t, err, errExpired)
	})
}
