package contract

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
)

// releaseRetryCases cover the retries that continue in the background after Unlock has failed.
var releaseRetryCases = []testCase{
	{
		name: "C12_silent_connection_does_not_keep_the_key",
		description: "Unlock times out on a connection that drops everything. The release is " +
			"resent on another, and the next Unlock reports that it succeeded.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.DeliverLate(resp.Releases) // never delivered
			assertUnknownOutcome(t, lock.Unlock(ctx))
			t.advance(100 * time.Millisecond)
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")

			assertSends(t, a, 0, func() { assert.NoError(t, lock.Unlock(ctx)) })
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrNotHeld)
		},
	},
	{
		name:        "C12_retries_skip_further_silent_connections",
		description: "The first retries do not wait for go-redis's ReadTimeout.",
		only:        virtualTime,
		run: func(t *fixture) {
			const silent = 3
			a := t.newClient("A", contextTimeouts)
			if t.Number() >= "04" {
				a = t.newClient("B") // it needs no settings
			}
			lock := a.mustAcquire(key)
			for range silent {
				a.DeliverLate(resp.Releases)
			}
			assertUnknownOutcome(t, lock.Unlock(ctx))
			t.advanceTo((2+2+4)*time.Second + maxBackoff)
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
		},
	},
	{
		name:        "C12_slow_reply_is_not_silence",
		description: "A release whose reply takes almost two seconds succeeds, and is sent once.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A", contextTimeouts)
			lock := a.mustAcquire(key)
			a.addLatency(1900 * time.Millisecond)
			assertSends(t, a, 1, func() {
				assert.NoError(t, lock.Unlock(ctx))
				t.advance(time.Minute)
			})
		},
	},
	{
		name: "C12_retries_allow_for_a_slow_link",
		description: "Connecting takes longer than Unlock waits, and each timeout closes the new " +
			"connection. A later retry waits long enough.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A", contextTimeouts)
			lock := a.mustAcquire(key)
			a.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				select {
				case <-time.After(5 * time.Second):
					return next(ctx, cmd)
				case <-ctx.Done():
					return ctx.Err()
				}
			})
			assertUnknownOutcome(t, lock.Unlock(ctx))
			t.advanceTo(15 * time.Second)
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
		},
	},
	{
		name: "C1_failed_release_outlasts_an_outage",
		description: "Redis rejects the release for 20 seconds. The key is removed soon " +
			"afterwards, with the values of a context that has been cancelled since.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.beforeCommand(func(ctx context.Context) { assert.Equal(t, "acme", tenantOf(ctx)) })
			t.server.FailCommands(replyLoading)
			ctx, cancel := context.WithCancel(withTenant(ctx, "acme"))
			assertRedisError(t, lock.Unlock(ctx), replyLoading)
			cancel()

			t.advanceTo(20 * time.Second)
			t.server.Recover()
			t.advance(maxBackoff)
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
		},
	},
	{
		name: "C1_release_retries_are_bounded",
		description: "However often Unlock fails, one loop retries, with backoff, for 20 " +
			"seconds. An Unlock that fails later starts it again.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A").withBackoff(time.Second, time.Second)
			lock := a.mustAcquire(key)
			t.server.FailCommands(replyLoading)
			for range 2 {
				for range 5 {
					assertRedisError(t, lock.Unlock(ctx), replyLoading)
				}
				before := len(a.Requests())
				t.advance(10 * time.Second)
				assert.InDelta(t, 15, len(a.Requests())-before, 6, "retries in ten seconds")
				t.advance(3 * time.Second)
				assertSends(t, a, 0, func() { t.advance(time.Minute) })
			}
			t.server.Recover()
		},
	},
	{
		name: "C4_failed_releases_occupy_few_connections",
		description: "While Redis hangs, the retries of many releases take turns, so that they " +
			"do not exhaust the pool that renewals and acquires need.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A", poolSize(100))
			var held []*handle
			for i := range 10 {
				held = append(held, a.mustAcquire(fmt.Sprint("order:", i)))
			}
			inFlight := a.countInFlight()
			t.server.Hang()
			for _, lock := range held {
				go lock.Unlock(ctx)
				t.advance(100 * time.Millisecond)
			}
			// go-redis keeps an abandoned send's connection for 5 s, and sends are 2 s apart.
			for t.advanceTo(7 * time.Second); t.now() < time.Minute; t.advance(time.Second) {
				require.LessOrEqual(t, inFlight.Load(), int32(3), "at %v", t.now())
			}
			t.server.Resume()
		},
	},
	{
		name:        "C1_unlock_does_not_wait_for_the_backoff",
		description: "A second Unlock succeeds at once while the background retries are asleep.",
		only:        virtualTime,
		run: func(t *fixture) {
			lock := t.newClient("A").withBackoff(time.Minute, time.Minute).mustAcquire(key)
			t.server.FailCommands(replyLoading)
			assertRedisError(t, lock.Unlock(ctx), replyLoading)
			t.advanceTo(3 * time.Second)
			t.server.Recover()
			assert.NoError(t, lock.Unlock(ctx))
			assert.Equal(t, 3*time.Second, t.now())
		},
	},
	{
		name: "R4_unlock_waits_for_a_retry_in_flight",
		description: "A second Unlock does not race with the background retry, which would make " +
			"one of them miss the key.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A", contextTimeouts)
			lock := a.mustAcquire(key)
			a.DeliverLate(resp.Releases) // never delivered
			a.addLatency(100 * time.Millisecond)
			assertUnknownOutcome(t, lock.Unlock(ctx))
			t.advance(50 * time.Millisecond)
			assertSends(t, a, 1, func() { assert.NoError(t, lock.Unlock(ctx)) })
		},
	},
	{
		name: "R4_unlock_times_out_behind_another_release",
		description: "While Unlock backs off, a later one sends the release and gets no reply. " +
			"The first still returns after its own two seconds.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A", contextTimeouts).withBackoff(time.Second, time.Second)
			lock := a.mustAcquire(key)
			t.server.FailCommands(replyLoading)
			first := async(func() error { return lock.Unlock(ctx) })
			t.advanceTo(400 * time.Millisecond)
			t.server.Recover()
			t.server.Hang()
			second := async(func() error { return lock.Unlock(ctx) })

			assert.ErrorContains(t, first(), "outcome unknown")
			assert.Equal(t, 2*time.Second, t.now())
			t.server.Resume()
			_ = second()
		},
	},
	{
		name: "R4_background_release_does_not_hide_a_loss",
		description: "If the retry finds another client's key, it leaves the key alone and the " +
			"next Unlock reports the loss.",
		only: virtualTime,
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.server.FailCommands(replyLoading)
			assertRedisError(t, lock.Unlock(ctx), replyLoading)
			t.setForeignKey(redisKey, ttl)
			t.server.Recover()
			t.advance(time.Second)
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrStolen)
		},
	},
	{
		name:        "R4_permanent_error_is_not_retried",
		description: "Nothing is sent in the background after a permanent error.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.server.FailCommands(replyPermanent)
			assertSends(t, a, 1, func() {
				assertRedisError(t, lock.Unlock(ctx), replyPermanent)
				t.advance(time.Minute)
			})
			t.server.Recover()
		},
	},
	{
		name:        "C6_panic_in_a_background_release_is_contained",
		description: "A hook that panics during a background retry does not crash the process.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.server.FailCommands(replyLoading)
			assertRedisError(t, lock.Unlock(ctx), replyLoading)
			var panicked atomic.Bool
			t.advance(time.Second)
			a.beforeCommand(func(context.Context) {
				if panicked.CompareAndSwap(false, true) {
					panic(errInjected)
				}
			})
			t.advance(time.Second)
			assert.True(t, panicked.Swap(true), "nothing was retried")

			t.server.Recover()
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
}
