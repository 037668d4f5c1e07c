package contract

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
)

// renewalUnlockCases cover Unlock on a lock that has a watchdog.
var renewalUnlockCases = []testCase{
	{
		name: "concurrent_unlock_and_extend",
		description: "Twenty Unlock and twenty Extend calls race on one handle. One Unlock " +
			"succeeds, and nothing is renewed afterwards.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			var succeeded atomic.Int32
			var wg sync.WaitGroup
			for range 20 {
				wg.Go(func() { _ = lock.Extend(ctx, ttl) })
				wg.Go(func() {
					if lock.Unlock(ctx) == nil {
						succeeded.Add(1)
					}
				})
			}
			wg.Wait()
			assert.EqualValues(t, 1, succeeded.Load())
			assertRedisState(t)

			t.advanceTo(time.Second) // lets an Extend that was in flight arrive
			assertSends(t, a, 0, func() { t.advanceTo(time.Minute) })
			assert.Len(t, t.world.History().Times("release", "1"), 1)
		},
	},
	{
		name:        "unlock_while_a_renewal_hangs",
		description: "Unlock does not wait for a hung renewal.",
		skip:        usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			renewal := a.DeliverLate(resp.Extends)
			t.advanceTo(10500 * time.Millisecond)
			assert.True(t, renewal.Caught(), "no renewal was sent")
			start := time.Now()
			assert.NoError(t, lock.Unlock(ctx))
			assertWithin(t, start, 0)
		},
	},
	{
		name:        "unlock_while_an_extend_hangs",
		description: "Unlock does not wait for a hung Extend, however long the request timeout is.",
		skip:        usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A").withOptions(locks.Options{RequestTimeout: 15 * time.Second})
			lock := a.mustAcquire(key)
			extend := a.DeliverLate(resp.Extends)
			wait := async(func() error { return lock.Extend(ctx, ttl) })
			t.advanceTo(time.Second)
			assert.True(t, extend.Caught(), "Extend sent nothing")

			start := time.Now()
			assert.NoError(t, lock.Unlock(ctx))
			assertWithin(t, start, 0)
			assertErrorIsOnly(t, wait(), t.ErrNotHeld)
			assertWithin(t, start, time.Second)
		},
	},
	{
		name: "A3_unlock_honours_its_context",
		description: "An unanswered Unlock returns within 100 ms of its context's deadline or " +
			"cancellation.",
		run: func(t *fixture) {
			a := t.newClient("A")
			first := a.mustAcquire(key)
			second := a.mustAcquire(otherKey)
			t.server.Hang()
			waitFirst := async(func() error { return first.Unlock(t.timeout(time.Second)) })
			ctx, cancel := context.WithCancel(ctx)
			time.AfterFunc(time.Second, cancel)

			assertErrorIsOnly(t, second.Unlock(ctx), context.Canceled)
			assertErrorIsOnly(t, waitFirst(), context.DeadlineExceeded)
			assert.LessOrEqual(t, t.now(), 1100*time.Millisecond)
			t.server.Resume()
		},
	},
	{
		name: "R3_done_context_does_not_shorten_unlock",
		description: "If the context was done before the call, Unlock waits for the reply as " +
			"usual.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.delayNext(resp.Releases, 500*time.Millisecond, func() {
				assert.NoError(t, lock.Unlock(cancelledContext()))
			})
		},
	},
	{
		name:        "R3_unlock_has_a_grace_period",
		description: "Unlock still uses a reply that arrives just after its context's deadline.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.delayNext(resp.Releases, 130*time.Millisecond, func() {
				assert.NoError(t, lock.Unlock(t.timeout(100*time.Millisecond)))
			})
		},
	},
	{
		name: "R4_lost_reply_does_not_hide_a_known_loss",
		description: "Once the watchdog has detected a loss, a lost reply to the release does " +
			"not turn it into a success.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.expireKey(redisKey)
			t.advanceTo(11 * time.Second)
			assertLost(t, lock)
			assertErrorIsOnly(t, lock.cause(), t.ErrExpired)
			assert.LessOrEqual(t, lock.remaining(), time.Duration(0))

			a.LoseReply(resp.Releases, 1)
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrExpired)
		},
	},
	{
		name: "R4_release_survives_a_half_open_connection",
		description: "A command on a half-open connection is never answered. With a short " +
			"ReadTimeout, Unlock has time to retry on another connection.",
		run: func(t *fixture) {
			a := t.newClient("A", shortReadTimeout)
			lock := a.mustAcquire(key)
			a.DeliverLate(resp.Releases) // never delivered
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name: "R4_next_unlock_reports_the_outcome",
		description: "A release continues after Unlock's deadline, and the next Unlock reports " +
			"its result.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.server.Hang()
			err := lock.Unlock(t.timeout(100 * time.Millisecond))
			assertErrorIsOnly(t, err, context.DeadlineExceeded)
			t.server.Resume()
			t.advanceTo(time.Second)
			assert.Zero(t, t.server.TTL(redisKey), "the release did not continue")

			assert.NoError(t, lock.Unlock(ctx))
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrNotHeld)
		},
	},
	{
		name: "R4_next_unlock_retries",
		description: "If the background release failed too, the next Unlock sends a new one " +
			"instead of repeating the old error.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.Partition()
			err := lock.Unlock(t.timeout(100 * time.Millisecond))
			assertErrorIsOnly(t, err, context.DeadlineExceeded)
			t.advanceTo(10 * time.Second)
			a.Heal()
			assert.Positive(t, t.server.TTL(redisKey))
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name: "R4_next_unlock_remembers_a_lost_reply",
		description: "A release succeeds, its reply is lost, and its retries get LOADING. The " +
			"next Unlock finds no key and is unconfirmed.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.LoseReply(resp.Releases, 1)
			var sent atomic.Int32
			a.beforeCommand(func(context.Context) {
				if sent.Add(1) == 2 {
					t.server.FailCommands(replyLoading)
				}
			})
			assert.ErrorContains(t, lock.Unlock(ctx), replyLoading)
			t.server.Recover()
			assertUnconfirmed(t, lock)
		},
	},
	{
		name:        "R8_panic_in_do_stops_the_watchdog",
		description: "A panic in Do's function stops the watchdog.",
		run: func(t *fixture) {
			a := t.newClient("A")
			assert.PanicsWithValue(t, errInjected, func() {
				_ = a.Do(ctx, func(context.Context) error { panic(errInjected) })
			})
			assertSends(t, a, 0, func() { t.advanceTo(5 * time.Minute) })
		},
	},
	{
		name: "W1_watchdog_stops_before_the_release",
		description: "Unlock races with renewals that run every millisecond. It never leaves a " +
			"key or a goroutine behind, and never looks like a loss.",
		run: func(t *fixture) {
			a := t.newClient("A").withOptions(locks.Options{RenewEvery: time.Millisecond})
			a.addLatency(300 * time.Microsecond)
			rounds := scaled(500, 30)
			for i := range rounds {
				lock := a.mustAcquire(key)
				// Three of these ten offsets fall within a renewal.
				offset := time.Duration(i%10) * 100 * time.Microsecond
				time.Sleep(3050*time.Microsecond + offset) // virtual
				assert.NoError(t, lock.Unlock(ctx))
				assert.Same(t, context.Canceled, lock.cause())
				assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
			}
			assertSends(t, a, 0, func() { t.advance(time.Minute) })
			assert.GreaterOrEqual(t, len(t.renewalTimes()), 3*rounds)
			assert.Empty(t, t.world.History().Times("extend", "0"), "renewed after the release")
		},
	},
	{
		name:        "W1_no_renewal_during_unlock",
		description: "The watchdog stops before the release is sent, not when its reply arrives.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.advanceTo(9 * time.Second)
			a.delayNext(resp.Releases, 1500*time.Millisecond, func() {
				assert.NoError(t, lock.Unlock(ctx))
			})
			assert.Empty(t, t.renewalTimes())
		},
	},
	{
		name:        "W1_no_extend_after_unlock",
		description: "An Extend that has not been sent when Unlock is called is never sent.",
		skip:        usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			var paused atomic.Bool
			resume := make(chan struct{})
			a.beforeCommand(func(context.Context) {
				if paused.CompareAndSwap(false, true) {
					<-resume
				}
			})
			wait := async(func() error { return lock.Extend(ctx, ttl) })
			t.advanceTo(time.Second)
			assert.NoError(t, lock.Unlock(ctx))
			assertRedisState(t)

			assertSends(t, a, 0, func() {
				close(resume)
				_ = wait()
				t.advanceTo(time.Minute)
			})
		},
	},
}
