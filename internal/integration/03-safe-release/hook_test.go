package saferelease_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release"
	"example.com/redislock/internal/resp"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
)

// A hook may prefix the key in place, so each retry needs fresh arguments. Otherwise the retry
// would be prefixed twice, lock another key, and violate mutual exclusion.
func TestRetryDoesNotRepeatKeyPrefix(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.Node("Redis")
		var lockers []*saferelease.Locker
		for _, name := range []string{"A", "B"} {
			c := w.Client(name, node)
			hook := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				if args := cmd.Args(); cmd.Name() == "eval" {
					args[3] = "tenant:" + args[3].(string)
				}
				return next(ctx, cmd)
			}
			c.Redis().AddHook(sim.HookFunc(hook))
			if name == "A" {
				c.LoseRequest(resp.Acquires, 1)
			}
			lockers = append(lockers, saferelease.New(c.Redis()))
		}
		a, err := lockers[0].TryLock(ctx, "order:1", time.Minute)
		require.NoError(w, err)
		_, err = lockers[1].TryLock(ctx, "order:1", time.Minute)
		require.ErrorIs(w, err, saferelease.ErrNotAcquired)
		require.Equal(w, a.Token(), node.Value("tenant:lock:order:1"))
		require.NoError(w, a.Unlock(ctx))
	})
}

// The rollback runs on a goroutine where the caller cannot recover. A hook that panics there must
// not crash the process.
// Covers C6 in docs/faults.md.
func TestPanicDuringRollbackIsContained(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		a := w.Client("A", w.Node("Redis"))
		panicked := false
		hook := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
			if cmd.Name() == "eval" && strings.HasPrefix(cmd.Args()[1].(string), "-- release") {
				panicked = true
				panic("faulty hook")
			}
			return next(ctx, cmd)
		}
		a.Redis().AddHook(sim.HookFunc(hook))
		a.LoseReply(resp.Acquires, 1000)
		_, err := saferelease.New(a.Redis()).TryLock(ctx, "order:1", time.Minute)
		require.Error(w, err)
		w.At(10 * time.Second)
		require.True(w, panicked)
	})
}
