package saferelease_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/internal/resp"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
)

// A hook may prefix the key in place, so each retry needs fresh arguments. Otherwise the retry
// would be prefixed twice, lock another key, and violate mutual exclusion.
func TestRetryDoesNotRepeatKeyPrefix(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		a, b := w.AddClient("A", node), w.AddClient("B", node)
		a.Redis().AddHook(sim.HookFunc(prefixKey))
		b.Redis().AddHook(sim.HookFunc(prefixKey))
		a.LoseRequest(resp.Acquires, 1)

		lock, err := saferelease.New(a.Redis()).TryLock(ctx, "order:1", time.Minute)
		require.NoError(w, err)
		_, err = saferelease.New(b.Redis()).TryLock(ctx, "order:1", time.Minute)
		require.ErrorIs(w, err, saferelease.ErrNotAcquired)
		require.Equal(w, lock.Token(), node.Value("tenant:lock:order:1"))
		require.NoError(w, lock.Unlock(ctx))
	})
}

// prefixKey is a hook that namespaces a script's key in place.
func prefixKey(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
	const keyIndex = 3 // EVAL script numkeys key
	if cmd.Name() == "eval" {
		args := cmd.Args()
		args[keyIndex] = "tenant:" + args[keyIndex].(string)
	}
	return next(ctx, cmd)
}
