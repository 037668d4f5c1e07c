package spotthebug

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/sim"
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
	type tokenFunc func(context.Context, *redis.Client, string) (int64, error)
	writeAfterIdleDay := func(next tokenFunc) (err error) {
		withOneNode(t, func(w *sim.World, node *sim.Node, a, b *client) {
			s := &store{}
			for range 3 {
				require.NoError(t, s.writeFixed(must(next(ctx, a.rdb, "order:1")), "before"))
			}
			w.AdvanceTo(25 * time.Hour)
			err = s.writeFixed(must(next(ctx, b.rdb, "order:1")), "after")
		})
		return err
	}
	assert.ErrorIs(t, writeAfterIdleDay(nextToken), errStale, "bug")
	assert.NoError(t, writeAfterIdleDay(nextTokenFixed), "fix")
}
