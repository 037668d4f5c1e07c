package contract

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
)

// releaseCases cover what Unlock may delete, and how it uses its context.
var releaseCases = []testCase{
	{
		name: "R1_stale_unlock_spares_the_next_holder",
		description: "A's key has expired and B holds the lock. A's Unlock returns ErrStolen and " +
			"leaves B's key alone.",
		run: func(t *fixture) {
			stale := t.newClient("A").mustAcquire(key)
			t.expireKey(redisKey)
			next := t.newClient("B").mustAcquire(key)
			assertErrorIsOnly(t, stale.Unlock(ctx), t.ErrStolen)
			assert.NoError(t, next.Unlock(ctx), "the next holder's Unlock")
		},
	},
	{
		name: "R2_delayed_release_spares_the_next_holder",
		description: "While A's release is in flight, its key expires and B acquires the lock. " +
			"B's key survives only if the check and the delete are atomic.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			release := a.DeliverLate(resp.Releases)
			wait := async(func() error { return lock.Unlock(ctx) })
			eventually(release.Caught)

			t.expireKey(redisKey)
			t.newClient("B").mustAcquire(key)
			release.Deliver()
			assertErrorIsOnly(t, wait(), t.ErrStolen)
		},
	},
	{
		name: "R3_unlock_works_with_a_done_context",
		description: "A deferred Unlock often runs after the request's context is done. It still " +
			"releases the lock.",
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, done := range doneContexts() {
				assert.NoError(t, a.mustAcquire(key).Unlock(done))
				assertRedisState(t)
			}
		},
	},
	{
		name: "R3_unlock_retries_after_cancellation",
		description: "Unlock retries a lost release although its context is cancelled in the " +
			"meantime.",
		run: func(t *fixture) {
			a := t.newClient("A", contextTimeouts)
			lock := a.mustAcquire(key)
			ctx, cancel := context.WithCancel(ctx)
			a.LoseRequest(onMatch(resp.Releases, cancel), 1)
			err := lock.Unlock(ctx)
			if !t.isVirtual() && lock.Lease != nil && errors.Is(err, context.Canceled) {
				// On a loaded machine the reply can miss Unlock's short grace period.
				t.expect(redisKey, noKey) // The release must continue by itself.
				return
			}
			assert.NoError(t, err)
		},
	},
	{
		name:        "R3_unlock_keeps_context_values",
		description: "Unlock passes its context's values, such as a trace ID, to go-redis hooks.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			var seen atomic.Value
			a.beforeCommand(func(ctx context.Context) { seen.Store(tenantOf(ctx)) })
			assert.NoError(t, lock.Unlock(withTenant(ctx, "acme")))
			assert.Equal(t, "acme", seen.Load())
		},
	},
	{
		name:        "R3_unlock_times_out_after_two_seconds",
		description: "With ContextTimeoutEnabled, Unlock waits two seconds for a hung Redis.",
		only:        virtualTime,
		run: func(t *fixture) {
			lock := t.newClient("A", contextTimeouts).mustAcquire(key)
			t.server.Hang()
			start := time.Now()
			assertErrorIsOnly(t, lock.Unlock(ctx), context.DeadlineExceeded)
			assert.Equal(t, 2*time.Second, time.Since(start))
			t.server.Resume()
			// Its own delayed release has deleted the key.
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrReleaseUnconfirmed)
		},
	},
	{
		name: "R3_concurrent_unlocks_time_out_independently",
		description: "Time spent waiting for another Unlock of the same handle counts towards " +
			"the two-second timeout.",
		only: virtualTime,
		run: func(t *fixture) {
			lock := t.newClient("A", contextTimeouts).mustAcquire(key)
			t.server.Hang()
			var wg sync.WaitGroup
			for i := range 5 {
				wg.Go(func() {
					time.Sleep(time.Duration(i) * 400 * time.Millisecond) // virtual
					start := time.Now()
					assertErrorIsOnly(t, lock.Unlock(ctx), context.DeadlineExceeded)
					assertWithin(t, start, 2*time.Second)
				})
			}
			wg.Wait()
			t.server.Resume()
		},
	},
	{
		name:        "R5_fresh_token_per_acquisition",
		description: "Every acquisition has its own 128-bit random token.",
		run: func(t *fixture) {
			a := t.newClient("A")
			var seen []string
			for range scaled(100, 20) {
				lock := a.mustAcquire(key)
				t.expireKey(redisKey)
				token := storedToken(lock.value)
				assert.Regexp(t, "^[0-9a-f]{32,}$", token, "the token is not 128 random bits")
				assert.NotContains(t, seen, token, "the token is reused")
				assert.Equal(t, token, tokenOf(t, lock.raw))
				seen = append(seen, token)
			}
		},
	},
	{
		name:        "R5_old_handle_spares_the_new_lock",
		description: "A stale handle cannot release a later acquisition by the same Locker.",
		run: func(t *fixture) {
			a := t.newClient("A")
			stale := a.mustAcquire(key)
			t.expireKey(redisKey)
			next := a.mustAcquire(key)
			assertErrorIsOnly(t, stale.Unlock(ctx), t.ErrStolen)
			assert.NoError(t, next.Unlock(ctx), "the next holder's Unlock")
		},
	},
	{
		name: "R6_nil_or_zero_lock_is_not_held",
		description: "A caller that ignores a failed TryLock ends up with a nil or zero Lock. " +
			"Its methods return ErrNotHeld.",
		run: func(t *fixture) {
			t.setForeignKey(redisKey, ttl)
			for _, lock := range []locks.Lock{t.NilLock, t.ZeroLock} {
				assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrNotHeld)
				if lease, ok := lock.(locks.Lease); ok {
					assertErrorIsOnly(t, lease.Extend(ctx, ttl), t.ErrNotHeld)
				}
			}
		},
	},
	{
		name:        "R6_repeated_unlock_is_harmless",
		description: "A repeated Unlock returns ErrNotHeld and does not affect the next holder.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			assert.NoError(t, lock.Unlock(ctx))
			assert.ErrorIs(t, lock.Unlock(ctx), t.ErrNotHeld, "the second Unlock")
			next := t.newClient("B").mustAcquire(key)
			assert.ErrorIs(t, lock.Unlock(ctx), t.ErrNotHeld, "the third Unlock")
			assert.NoError(t, next.Unlock(ctx), "the next holder's Unlock")
		},
	},
	{
		name: "R6_repeated_unlock_sends_nothing",
		description: "Once Unlock has a definite result (released, expired or stolen), later " +
			"calls send no command.",
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, beforeUnlock := range []func(){
				func() {},
				func() { t.expireKey(redisKey) },
				func() { t.setForeignKey(redisKey, ttl) },
			} {
				lock := a.mustAcquire(key)
				beforeUnlock()
				_ = lock.Unlock(ctx)
				assertSends(t, a, 0, func() { assert.ErrorIs(t, lock.Unlock(ctx), t.ErrNotHeld) })
				t.expireKey(redisKey)
			}
		},
	},
	{
		name:        "R6_one_concurrent_unlock_succeeds",
		description: "Of twenty concurrent Unlock calls on one handle, exactly one succeeds.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			var succeeded atomic.Int32
			var wg sync.WaitGroup
			for range 20 {
				wg.Go(func() {
					if err := lock.Unlock(ctx); err != nil {
						assert.ErrorIs(t, err, t.ErrNotHeld)
						return
					}
					succeeded.Add(1)
				})
			}
			wg.Wait()
			assert.EqualValues(t, 1, succeeded.Load())
		},
	},
	{
		name: "R7_script_cache_flushed",
		description: "A restart, a failover or SCRIPT FLUSH empties the script cache. No call " +
			"fails because of it.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.Redis().ScriptFlush(ctx)
			assert.NoError(t, lock.Unlock(ctx))
			a.Redis().ScriptFlush(ctx)
			a.mustLockAndUnlock(ctx)
		},
	},
	{
		name: "R7_uncontended_lock_costs_two_commands",
		description: "An uncontended acquire and release cost two commands, whether the script " +
			"cache is cold or warm.",
		run: func(t *fixture) {
			a := t.newClient("A")
			cycle := func() { assert.NoError(t, a.mustAcquire(key).Unlock(ctx)) }
			assertSends(t, a, 2, cycle)
			assertSends(t, a, 2, cycle)
			a.Redis().ScriptFlush(ctx)
			assertSends(t, a, 2, cycle)
		},
	},
}
