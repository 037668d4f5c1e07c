package contract

import (
	"context"
	"runtime"
	"strconv"
	"sync"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
)

// doCases cover Locker.Do.
var doCases = []testCase{
	{
		name:        "R8_do_unlocks_on_return",
		description: "Do runs the function once while holding the lock, and then releases it.",
		run: func(t *fixture) {
			calls := 0
			err := t.newClient("A").Do(ctx, func(context.Context) error {
				calls++
				_, err := t.newClient("B").TryLock(ctx, key, ttl)
				assertErrorIsOnly(t, err, t.ErrNotAcquired)
				return nil
			})
			assert.NoError(t, err)
			assert.Equal(t, 1, calls)
		},
	},
	{
		name:        "R8_do_unlocks_on_error",
		description: "Do releases the lock and returns the function's error.",
		run: func(t *fixture) {
			err := t.newClient("A").Do(ctx, func(context.Context) error { return errInjected })
			assert.ErrorIs(t, err, errInjected)
			assertOtherError(t, err)
		},
	},
	{
		name:        "R8_do_unlocks_on_panic",
		description: "Do releases the lock and propagates the function's panic.",
		run: func(t *fixture) {
			a := t.newClient("A")
			assert.PanicsWithValue(t, errInjected, func() {
				_ = a.Do(ctx, func(context.Context) error { panic(errInjected) })
			})
		},
	},
	{
		name:        "R8_do_unlocks_on_goexit",
		description: "Do releases the lock if the function exits its goroutine, as t.FailNow does.",
		run: func(t *fixture) {
			a := t.newClient("A")
			var wg sync.WaitGroup
			wg.Go(func() {
				_ = a.Do(ctx, func(context.Context) error {
					runtime.Goexit()
					return nil
				})
				assert.Fail(t, "Do returned after Goexit")
			})
			wg.Wait()
		},
	},
	{
		name:        "R8_do_unlocks_after_cancellation",
		description: "Do releases the lock if the context is cancelled while the function runs.",
		run: func(t *fixture) {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			err := t.newClient("A").Do(ctx, func(context.Context) error {
				cancel()
				return nil
			})
			assert.NoError(t, err)
		},
	},
	{
		name:        "R8_do_propagates_the_context",
		description: "The function's context inherits the caller's values, cancellation and cause.",
		run: func(t *fixture) {
			ctx, cancel := context.WithCancelCause(withTenant(ctx, "acme"))
			defer cancel(nil)
			err := t.newClient("A").Do(ctx, func(work context.Context) error {
				assert.Equal(t, "acme", tenantOf(work))
				assert.NoError(t, work.Err())
				cancel(errInjected)
				<-work.Done()
				assert.Same(t, errInjected, context.Cause(work))
				return nil
			})
			assert.NoError(t, err)
		},
	},
	{
		name: "R8_do_puts_the_lock_in_the_context",
		description: "FromContext finds the lock in the function's context and in contexts " +
			"derived from it.",
		run: func(t *fixture) {
			assert.Nil(t, t.FromContext(ctx))
			err := t.newClient("A").Do(ctx, func(work context.Context) error {
				derived, cancel := context.WithCancel(work)
				defer cancel()
				lock := t.FromContext(derived)
				require.NotNil(t, lock)
				assert.Equal(t, key, lock.Key())
				assert.Equal(t, storedToken(t.server.Value(redisKey)), tokenOf(t, lock))
				if lease, ok := lock.(locks.Lease); ok {
					assert.Same(t, lock, t.FromContext(lease.Context()))
				}
				return nil
			})
			assert.NoError(t, err)
		},
	},
	{
		name: "R8_do_cancels_before_it_releases",
		description: "The function's context is cancelled before the release is sent, so " +
			"goroutines that it left running are told before another client can acquire the " +
			"lock.",
		only: virtualTime,
		run: func(t *fixture) {
			// With one processor the newest goroutine runs first, which exposes a wrong order.
			defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
			a := t.newClient("A")
			var work context.Context
			a.beforeCommand(func(context.Context) { // the release, or the next acquire
				if work != nil {
					assert.Error(t, work.Err(), "released before the context was cancelled")
				}
			})
			for range 20 {
				err := a.Do(ctx, func(ctx context.Context) error {
					work = ctx
					return nil
				})
				require.NoError(t, err)
			}
		},
	},
	{
		name:        "R8_do_reports_both_errors",
		description: "If both the function and the release fail, neither error hides the other.",
		run: func(t *fixture) {
			err := t.newClient("A").Do(ctx, func(context.Context) error {
				t.server.FailCommands(replyPermanent)
				return errInjected
			})
			assert.ErrorContains(t, err, errInjected.Error())
			assert.ErrorContains(t, err, replyPermanent)
			t.server.Recover()
			t.expect(redisKey, anyValue)
		},
	},
	{
		name: "R8_do_reports_a_lost_lock",
		description: "If the function outlives the lock, Do says so, whether or not the function " +
			"failed.",
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, result := range []error{nil, errInjected} {
				err := a.Do(ctx, func(context.Context) error {
					t.expireKey(redisKey)
					return result
				})
				assertErrorIsOnly(t, err, t.ErrExpired)
				if result != nil {
					assert.ErrorIs(t, err, result)
				}
			}
		},
	},
	{
		name: "R8_do_names_key_and_token_of_a_loss",
		description: "The error for a lost lock has the key, the token and the function's error " +
			"on one log line.",
		run: func(t *fixture) {
			var token string
			err := t.newClient("A").Do(ctx, func(context.Context) error {
				token = storedToken(t.server.Value(redisKey))
				t.expireKey(redisKey)
				return errInjected
			})
			require.Error(t, err)
			assertErrorIsOnly(t, err, t.ErrExpired)
			assert.ErrorContains(t, err, errInjected.Error())
			assert.ErrorContains(t, err, strconv.Quote(key))
			assert.ErrorContains(t, err, token)
			assert.NotContains(t, err.Error(), "\n")
		},
	},
	{
		name:        "R8_do_without_the_lock_does_nothing",
		description: "Do does not call the function unless it has acquired the lock.",
		run: func(t *fixture) {
			a := t.newClient("A")
			t.setForeignKey(redisKey, ttl)
			err := a.Do(t.timeout(150*time.Millisecond), func(context.Context) error {
				assert.Fail(t, "the function ran without the lock")
				return nil
			})
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
		},
	},
}
