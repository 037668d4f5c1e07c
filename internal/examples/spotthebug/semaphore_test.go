package spotthebug

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

const (
	pool    = "lock:pool"
	permits = 3
)

func (c *client) tryPermit() bool { return must(acquirePermit(ctx, c.rdb, pool, permits)) }

func (c *client) trySlot() error {
	_, err := acquireSlot(ctx, c.rdb, pool, permits, newToken())
	return err
}

func (c *client) tryAllSlots() error {
	return acquireAllSlots(ctx, c.rdb, pool, permits, newToken())
}

// successes counts how many of ten attempts succeed.
func successes(attempt func() bool) int {
	n := 0
	for range 10 {
		if attempt() {
			n++
		}
	}
	return n
}

func TestCounterOfHoldersLeaksOnCrash(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		require.Equal(t, permits, successes(a.tryPermit))
		a.Crash()
		w.AdvanceTo(time.Hour)
		assert.Zero(t, successes(b.tryPermit), "bug: the permits are gone forever")
	})
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		require.Equal(t, permits, successes(func() bool { return a.trySlot() == nil }))
		a.Crash()
		w.AdvanceTo(time.Hour)
		assert.Equal(t, permits, successes(func() bool { return b.trySlot() == nil }), "fix")
	})
}

func TestCounterOfHoldersAcceptsExtraRelease(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		for range permits {
			require.True(t, a.tryPermit())
		}
		assert.NoError(t, releasePermit(ctx, b.rdb, pool), "B never had a permit")
		assert.True(t, b.tryPermit(), "bug: four holders")
	})
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		for range permits {
			require.NoError(t, a.trySlot())
		}
		for i := range permits {
			assert.ErrorIs(t, release(ctx, b.rdb, slotKey(pool, i), newToken()), errStolen)
		}
		assert.ErrorIs(t, b.trySlot(), errBusy, "fix")
	})
}

func TestCounterOfHoldersWithTTL(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		for range permits {
			require.True(t, a.tryPermit())
		}
		require.NoError(t, a.rdb.Expire(ctx, pool, ttl).Err())
		require.False(t, b.tryPermit())

		w.AdvanceTo(ttl + time.Second)
		assert.True(t, b.tryPermit(), "bug: the counter expired, so there are four holders")
		for range permits {
			require.NoError(t, releasePermit(ctx, a.rdb, pool))
		}
		assert.Equal(t, 5, successes(b.tryPermit), "bug: A's releases made the counter negative")
	})
}

func TestWriterAcquiresEverySlot(t *testing.T) {
	withOneNode(t, func(w *sim.World, _ *sim.Node, reader, writer *client) {
		// The writer has acquired two slots by the time it reaches this one.
		last := must(acquire(ctx, reader.rdb, slotKey(pool, permits-1)))
		assert.ErrorIs(t, writer.tryAllSlots(), errBusy)
		for range 2 {
			assert.NoError(t, reader.trySlot(), "the writer has rolled back")
		}
		w.AdvanceTo(10 * time.Second)
		require.NoError(t, last.unlock(ctx))
		assert.ErrorIs(t, writer.tryAllSlots(), errBusy, "two readers remain")

		w.AdvanceTo(ttl + time.Second)
		assert.NoError(t, writer.tryAllSlots())
		assert.ErrorIs(t, reader.trySlot(), errBusy)
		assert.ErrorIs(t, writer.tryAllSlots(), errBusy)
	})
}

func TestSlotsRollBackAfterLostReply(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		for _, attempt := range []func() error{a.trySlot, a.tryAllSlots} {
			a.LoseReply(resp.Acquires, 1)
			err := attempt()
			assert.Error(t, err)
			assert.NotErrorIs(t, err, errBusy)
			for i := range permits {
				assert.Empty(t, node.Value(slotKey(pool, i)))
			}
		}
	})
}

func TestWriterRollsBackWhenCancelled(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		ctx, cancel := context.WithCancel(ctx)
		result := make(chan error, 1)
		a.PauseAfter(resp.Acquires)
		a.Do(func() { result <- acquireAllSlots(ctx, a.rdb, pool, permits, newToken()) })
		assert.NotEmpty(t, node.Value(slotKey(pool, 0)))
		cancel()
		a.Resume()
		assert.ErrorIs(t, <-result, context.Canceled)
		assert.Empty(t, node.Value(slotKey(pool, 0)))
	})
}

// Each reader stays for only a second, but the next one arrives before it leaves.
func TestReadersStarveTheWriter(t *testing.T) {
	withOneNode(t, func(w *sim.World, _ *sim.Node, reader, writer *client) {
		read := func() *acquisition {
			token := newToken()
			slot := must(acquireSlot(ctx, reader.rdb, pool, permits, token))
			return &acquisition{rdb: reader.rdb, key: slot, token: token}
		}
		current := read()
		for range 60 {
			w.AdvanceTo(w.Now() + time.Second)
			next := read()
			require.NoError(t, current.unlock(ctx))
			current = next
			require.ErrorIs(t, writer.tryAllSlots(), errBusy)
		}
	})
}
