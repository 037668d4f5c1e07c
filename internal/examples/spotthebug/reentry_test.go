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

func newManager(rdb *redis.Client) *manager { return &manager{rdb: rdb, held: map[string]*hold{}} }

func TestFreshIDNeverReenters(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		m := newManager(a.rdb)
		require.True(t, must(m.tryLock(ctx, key)))
		assert.False(t, must(m.tryLock(ctx, key)), "bug: A is blocked by its own lock")
	})
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		m := newManager(a.rdb)
		owner := newToken()
		require.True(t, must(m.tryLockAs(ctx, key, owner)))
		assert.True(t, must(m.tryLockAs(ctx, key, owner)), "fix")
		assert.False(t, b.tryLock())
	})
}

// reenterFunc is manager.tryLockAs or its fix.
type reenterFunc func(m *manager, ctx context.Context, key, owner string) (bool, error)

func TestReentryFromMemory(t *testing.T) {
	reenterAfterExpiry := func(tryLock reenterFunc) (ok bool, err error) {
		withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
			m := newManager(a.rdb)
			owner := newToken()
			require.True(t, must(tryLock(m, ctx, key, owner)))
			w.AdvanceTo(31 * time.Second)
			require.True(t, b.tryLock())
			w.AdvanceTo(32 * time.Second)
			ok, err = tryLock(m, ctx, key, owner)
		})
		return ok, err
	}
	assert.True(t, must(reenterAfterExpiry((*manager).tryLockAs)), "bug")

	ok, err := reenterAfterExpiry((*manager).tryLockFixed)
	assert.False(t, ok, "fix")
	assert.ErrorIs(t, err, errLost)
}

// Acquiring the free key again would hide from the outer call that B has held the lock meanwhile.
func TestReentryReportsAGapInTheLease(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		m := newManager(a.rdb)
		owner := newToken()
		require.True(t, must(m.tryLockFixed(ctx, key, owner)))
		w.AdvanceTo(time.Second)
		require.True(t, must(m.tryLockFixed(ctx, key, owner)), "the lease is still valid")
		w.AdvanceTo(32 * time.Second)
		require.True(t, b.tryLock())
		w.AdvanceTo(70 * time.Second) // B's key has expired too.

		ok, err := m.tryLockFixed(ctx, key, owner)
		assert.False(t, ok)
		assert.ErrorIs(t, err, errLost)
	})
}
