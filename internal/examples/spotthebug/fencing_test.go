package spotthebug

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

func TestFencingByEquality(t *testing.T) {
	s := &store{}
	require.NoError(t, s.write(33, "old"))
	assert.ErrorIs(t, s.write(32, "stale"), errStale)
	assert.ErrorIs(t, s.write(34, "new"), errStale, "bug: the current holder is rejected")

	s = &store{}
	require.NoError(t, s.writeFixed(33, "old"))
	assert.NoError(t, s.writeFixed(34, "new"), "fix")
	assert.NoError(t, s.writeFixed(34, "new again"), "the same holder may write twice")
	assert.ErrorIs(t, s.writeFixed(33, "stale"), errStale)
	assert.NoError(t, s.writeFixed(35, "newer"))
}

func TestFencingCounterExpires(t *testing.T) {
	writeAfterIdleDay := func(script string) (err error) {
		withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
			s := &store{}
			for range 3 {
				token := newToken()
				fence := must(acquireFenced(ctx, a.rdb, script, key, token))
				require.NoError(t, s.writeFixed(fence, "before"))
				require.NoError(t, release(ctx, a.rdb, key, token))
			}
			w.AdvanceTo(25 * time.Hour)
			err = s.writeFixed(must(acquireFenced(ctx, b.rdb, script, key, newToken())), "after")
		})
		return err
	}
	assert.ErrorIs(t, writeAfterIdleDay(fenceScript), errStale, "bug")
	assert.NoError(t, writeAfterIdleDay(fenceScriptFixed), "fix")
}

// With a separate INCR, A would increment after its pause, and get a higher token than B.
func TestPausedHolderKeepsTheLowerToken(t *testing.T) {
	withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
		fenceA := make(chan int64, 1)
		a.PauseAfter(resp.Acquires)
		a.Do(func() { fenceA <- must(acquireFenced(ctx, a.rdb, fenceScriptFixed, key, newToken())) })
		w.AdvanceTo(ttl + time.Second)
		fenceB := must(acquireFenced(ctx, b.rdb, fenceScriptFixed, key, newToken()))
		a.Resume()
		assert.Less(t, <-fenceA, fenceB)
	})
}

func TestFenceScriptFixedMatchesChapter07(t *testing.T) {
	source, err := os.ReadFile("../../../07-failover-demo/lock.go")
	require.NoError(t, err)
	assert.Contains(t, string(source), fenceScriptFixed)
}
