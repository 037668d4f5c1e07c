package interview

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/resp"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
)

// The ten-line lock excludes other clients, expires, and never releases another client's lock.
func TestTenLines(t *testing.T) {
	ctx := t.Context()
	server, rdb := connect(t)

	tokenA, err := lock(ctx, rdb, key)
	require.NoError(t, err)
	_, err = lock(ctx, rdb, key)
	require.ErrorIs(t, err, redis.Nil, "A holds the lock")

	server.FastForward(ttl)
	tokenB, err := lock(ctx, rdb, key)
	require.NoError(t, err, "A's lease has expired")
	released, err := unlock(ctx, rdb, key, tokenA)
	require.NoError(t, err)
	require.False(t, released, "A learns that it lost the lock")

	released, err = unlock(ctx, rdb, key, tokenB)
	require.NoError(t, err)
	require.True(t, released, "B still held the lock")
	require.False(t, server.Exists(key))
}

// If the reply to SET is lost, go-redis retries and finds the key that the first attempt created.
// The lock looks busy, so the caller should unlock even after an error.
func TestTenLinesAfterLostReply(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		n := w.AddNode("Redis")
		a := w.AddClient("A", n)
		a.LoseReply(resp.Named("SET"), 1)
		a.Enqueue(func() {
			ctx, rdb := context.Background(), a.Redis().(*redis.Client)
			token, err := lock(ctx, rdb, key)
			require.ErrorIs(t, err, redis.Nil)
			require.Equal(t, token, n.Value(key), "A is blocked by its own key")
			released, err := unlock(ctx, rdb, key, token)
			require.NoError(t, err)
			require.True(t, released)
		})
		w.AdvanceTo(time.Second)
		require.Empty(t, n.Value(key))
	})
}
