package contract

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// hookCases cover go-redis hooks that inspect, change or break the lock's commands.
var hookCases = []testCase{
	{
		name: "C5_unexpected_reply_is_an_error",
		description: "A hook may swallow an error, or a proxy may change a reply's type. Such a " +
			"reply is an error: it neither grants nor loses a lock.",
		run: func(t *fixture) {
			for _, reply := range []any{nil, "", "QUEUED", true, 1.0, []any{}, []any{"OK"}} {
				a := t.newClient("A")
				lock := a.mustAcquire(key)
				a.addHook(func(_ context.Context, cmd redis.Cmder, _ redis.ProcessHook) error {
					setReply(cmd, reply)
					return nil
				})
				assertAcquireFails(t, a, otherKey, ttl)
				assertOtherError(t, lock.Unlock(ctx))
				assertRedisState(t)
				t.expireKey(redisKey)
			}
		},
	},
	{
		name: "C6_panic_reaches_the_caller",
		description: "A panic in a hook is raised on the caller's goroutine, where it can be " +
			"recovered.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			restore := a.panicOnCommands()
			assert.PanicsWithValue(t, errInjected, func() { _, _ = a.TryLock(ctx, otherKey, ttl) })
			assert.PanicsWithValue(t, errInjected, func() { _, _ = a.Lock(ctx, otherKey, ttl) })
			assert.PanicsWithValue(t, errInjected, func() { _ = lock.Unlock(ctx) })
			restore()
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name:        "C6_panic_after_an_acquire_is_rolled_back",
		description: "A hook panics after Redis has created the key. The key is removed.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			a.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				err := next(ctx, cmd)
				if resp.Acquires(sim.Args(cmd)) {
					panic(errInjected)
				}
				return err
			})
			assert.PanicsWithValue(t, errInjected, func() { _, _ = a.TryLock(ctx, key, ttl) })
			assertRedisState(t)
		},
	},
	{
		name: "C7_rollback_keeps_context_values",
		description: "A hook prefixes the key with a tenant from the context. The rollback of a " +
			"failed acquire has the same context values, so it deletes the right key.",
		run: func(t *fixture) {
			a := t.newClient("A", noRetries)
			a.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				args := slices.Clone(cmd.Args())
				args[evalFirstKey] = tenantOf(ctx) + args[evalFirstKey].(string)
				return sendInstead(ctx, cmd, args, next)
			})
			ctx, cancel := context.WithCancel(withTenant(ctx, "acme:"))
			a.LoseReply(onMatch(resp.Acquires, cancel), 1)
			_, err := a.TryLock(ctx, key, ttl)
			assert.Error(t, err)
			a.awaitRollback()
			t.expect("acme:"+redisKey, noKey)
		},
	},
	{
		name: "C7_every_command_keeps_context_values",
		description: "Every command carries the caller's context values, including renewals and " +
			"the cleanup after a cancelled wait or a cancelled Do.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			a.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				assert.Equal(t, "acme", tenantOf(ctx), "in %.40q", cmd)
				return next(ctx, cmd)
			})

			t.setForeignKey(redisKey, noTTL)
			waiting, cancel := context.WithCancel(withTenant(ctx, "acme"))
			wait := a.startWaiting(waiting)
			cancel()
			_, err := wait()
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.Canceled)
			t.advance(5 * time.Second) // leaves time for a cleanup in the background

			t.expireKey(redisKey)
			working, cancel := context.WithCancel(withTenant(ctx, "acme"))
			defer cancel()
			err = a.Do(working, func(context.Context) error {
				t.advance(ttl / 2) // long enough for a renewal
				cancel()
				return nil
			})
			assert.NoError(t, err)
		},
	},
	{
		name: "C10_scripts_are_plain_eval_commands",
		description: "Scripts have the arguments that go-redis's Eval would produce. Key-prefix " +
			"hooks and cluster routing rely on that to find the keys.",
		run: func(t *fixture) {
			a := t.newClient("A")
			var scripts atomic.Int32
			a.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				scripts.Add(1)
				args := cmd.Args()
				assert.Equal(t, "eval", args[0])
				assert.IsType(t, 0, args[evalNumKeys])
				assert.Equal(t, redisKey, args[evalFirstKey])
				for _, arg := range args {
					assert.Contains(t, []string{"string", "int", "int64"}, fmt.Sprintf("%T", arg))
				}
				return next(ctx, cmd)
			})
			lock := a.mustAcquire(key)
			if lock.Lease != nil {
				assert.NoError(t, lock.Extend(ctx, ttl))
			}
			assert.NoError(t, lock.Unlock(ctx))
			assert.GreaterOrEqual(t, scripts.Load(), int32(2))
		},
	},
}

// Positions in the arguments of EVAL script numkeys key...
const (
	evalScript   = 1
	evalNumKeys  = 2
	evalFirstKey = 3
)

// sendInstead sends args in place of cmd and gives cmd the result.
func sendInstead(ctx context.Context, cmd redis.Cmder, args []any, next redis.ProcessHook) error {
	replacement := redis.NewCmd(ctx, args...)
	err := next(ctx, replacement)
	setReply(cmd, replacement.Val())
	cmd.SetErr(err)
	return err
}

// setReply gives cmd a reply from within a hook.
func setReply(cmd redis.Cmder, reply any) {
	cmd.(interface{ SetVal(any) }).SetVal(reply)
}
