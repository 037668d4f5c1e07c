package contract

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/lockcore"
)

// The default backoff of every production lock.
var (
	minBackoff = lockcore.DefaultOptions().MinBackoff
	maxBackoff = lockcore.DefaultOptions().MaxBackoff
)

// waitCases cover Lock while another client holds the lock.
var waitCases = []testCase{
	{
		name: "A4_deadline_while_waiting",
		description: "Lock retries until its deadline. The error then matches both " +
			"ErrNotAcquired and DeadlineExceeded.",
		run: func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			b := t.newClient("B")
			start := time.Now()
			_, err := b.Lock(t.timeout(150*time.Millisecond), key, ttl)
			assertWithin(t, start, 150*time.Millisecond)
			assert.Greater(t, time.Since(start), 140*time.Millisecond*time.Duration(t.timeoutFactor))
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
			assert.Greater(t, len(b.Requests()), 1, "Lock did not retry")
		},
	},
	{
		name: "A4_deadline_during_an_attempt",
		description: "If the deadline interrupts an attempt, the error still says that an " +
			"earlier attempt found the lock busy.",
		run: func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			b := t.newClient("B", noRetries, contextTimeouts)
			second := b.DeliverLate(nthMatch(resp.Acquires, 2))
			_, err := b.Lock(t.timeout(150*time.Millisecond), key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
			second.Deliver()
		},
	},
	{
		name: "A4_cancel_while_waiting",
		description: "A cancelled Lock returns immediately. It does not wrap the cancellation " +
			"cause, which could be any error and be mistaken for the lock's own.",
		run: func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			ctx, cancel := context.WithCancelCause(ctx)
			wait := t.newClient("B").startWaiting(ctx)
			cancel(t.ErrNotHeld)
			start := time.Now()
			_, err := wait()
			assertWithin(t, start, 0)
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.Canceled)
		},
	},
	{
		name: "A4_nothing_is_sent_after_the_deadline",
		description: "If a backoff delay ends exactly at the deadline, Lock makes no further " +
			"attempt.",
		only: virtualTime,
		skip: usesQueue,
		run: func(t *fixture) {
			// With delays of one or two nanoseconds the two often coincide.
			a := t.newClient("A").withBackoff(2*time.Nanosecond, 2*time.Nanosecond)
			t.setForeignKey(redisKey, noTTL)
			var lastSent atomic.Value
			a.beforeCommand(func(context.Context) { lastSent.Store(time.Now()) })
			for range scaled(20, 5) {
				ctx := t.timeout(20 * time.Nanosecond)
				_, err := a.Lock(ctx, key, ttl)
				assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
				deadline, _ := ctx.Deadline()
				assert.Less(t, lastSent.Load(), deadline)
			}
		},
	},
	{
		name: "A4_cancel_during_a_successful_attempt",
		description: "The context is cancelled while a successful attempt is in flight. The " +
			"caller either gets the lock, or gets an error and leaves no key behind.",
		run: func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			b := t.newClient("B")
			ctx, cancel := context.WithCancel(ctx)
			wait := b.startWaiting(ctx)
			attempt := b.DeliverLate(resp.Acquires)
			eventually(attempt.Caught)

			t.expireKey(redisKey)
			cancel()
			attempt.Deliver()
			_, _ = wait() // may succeed or fail
			assertRedisState(t)
		},
	},
	{
		name: "A4_redis_error_while_waiting",
		description: "A permanent Redis error stops the wait, and is not reported as " +
			"ErrNotAcquired although the lock was busy before.",
		run: func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			wait := t.newClient("B").startWaiting(ctx)
			t.server.FailCommands(replyPermanent)
			_, err := wait()
			assertOtherError(t, err)
			t.server.Recover()
		},
	},
	{
		name: "A4_outage_after_contention_is_not_busy",
		description: "The lock is busy, and then Redis fails until the deadline. Once an attempt " +
			"has failed by itself, Lock reports the outage, wherever the deadline falls.",
		only: virtualTime,
		run: func(t *fixture) {
			t.setForeignKey(redisKey, noTTL)
			a := t.newClient("A").withOptions(locks.Options{Patience: time.Minute})
			const step = 170 * time.Millisecond
			for timeout := 3100 * time.Millisecond; timeout < 5*time.Second; timeout += step {
				wait := a.startWaiting(t.timeout(timeout))
				t.server.FailCommands(replyLoading)
				_, err := wait()
				assertErrorIsOnly(t, err, context.DeadlineExceeded)
				assert.ErrorContains(t, err, replyLoading)
				t.server.Recover()
			}
		},
	},
	{
		name: "A4_contention_after_an_outage_is_busy",
		description: "Redis recovers during the wait, and the lock is busy. The error does not " +
			"mention the outage.",
		only: virtualTime,
		run: func(t *fixture) {
			t.setForeignKey(redisKey, noTTL)
			a := t.newClient("A")
			t.server.FailCommands(replyLoading)
			time.AfterFunc(3*time.Second, t.server.Recover)
			_, err := a.Lock(t.timeout(5*time.Second), key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
			assert.NotContains(t, err.Error(), replyLoading)
		},
	},
	{
		name:        "A9_waiter_acquires_after_release",
		description: "A waiter acquires a released lock within the maximum backoff.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			wait := t.newClient("B").startWaiting(ctx)
			assert.NoError(t, lock.Unlock(ctx))
			start := time.Now()
			next, err := wait()
			assertWithin(t, start, maxBackoff)
			require.NoError(t, err)
			assert.NotEqual(t, lock.value, next.value)
		},
	},
	{
		name: "A9_waiter_acquires_right_after_expiry",
		description: "A waiter learns the key's remaining TTL and retries as soon as it has " +
			"expired.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			for i := range scaled(20, 8) { // a single waiter could be on time by chance
				name := fmt.Sprint("order:", i)
				remaining := 2*time.Second + time.Duration(i)*37*time.Millisecond
				t.setForeignKey(keyPrefix+name, remaining)
				expiry := time.Now().Add(remaining)

				lock, err := a.Lock(ctx, name, ttl)
				require.NoError(t, err)
				delay := time.Since(expiry)
				assert.GreaterOrEqual(t, delay, time.Duration(0), "the waiter is early")
				assert.LessOrEqual(t, delay, minBackoff+time.Millisecond, "the waiter is late")
				assert.NoError(t, lock.Unlock(ctx))
			}
		},
	},
	{
		name: "A9_Q7_backoff_is_exponential_with_jitter",
		description: "The backoff ceiling starts at the minimum and doubles. Each delay lies " +
			"between half the ceiling and the ceiling.",
		only: virtualTime,
		skip: usesQueue,
		run: func(t *fixture) {
			a := t.newClient("A")
			t.setForeignKey(redisKey, noTTL)
			_, err := a.Lock(t.timeout(10*time.Second), key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)

			times := t.world.History().CommandTimes()
			ceiling := minBackoff
			delaysAtMaximum := map[time.Duration]bool{}
			for i := range len(times) - 1 {
				delay := times[i+1] - times[i]
				assert.GreaterOrEqual(t, delay, ceiling/2, "delay %d", i)
				assert.LessOrEqual(t, delay, ceiling, "delay %d", i)
				if ceiling == maxBackoff {
					delaysAtMaximum[delay] = true
				}
				ceiling = min(2*ceiling, maxBackoff)
			}
			assert.Greater(t, len(delaysAtMaximum), 1, "the delays have no jitter")
		},
	},
	{
		name:        "A9_backoff_is_configurable",
		description: "WithBackoff sets the delays. Its minimum may equal its maximum.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A").withBackoff(2*time.Second, 10*time.Second)
			t.setForeignKey(redisKey, noTTL)
			_, err := a.Lock(t.timeout(100*time.Second), key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
			assert.GreaterOrEqual(t, len(a.Requests()), 10)
			assert.LessOrEqual(t, len(a.Requests()), 25)

			a = a.withBackoff(time.Second, time.Second)
			_, err = a.Lock(t.timeout(10*time.Second), key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
		},
	},
	{
		name:        "A9_backoff_does_not_overflow",
		description: "Doubling a delay of several days never makes it negative.",
		only:        virtualTime,
		skip:        usesQueue,
		run: func(t *fixture) {
			const day = 24 * time.Hour
			a := t.newClient("A").withBackoff(2*day, 4*day)
			t.setForeignKey(redisKey, noTTL)
			_, err := a.Lock(t.timeout(100*day), key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
			assert.GreaterOrEqual(t, len(a.Requests()), 25)
			assert.LessOrEqual(t, len(a.Requests()), 51)
		},
	},
	{
		name: "A9_retryable_errors_back_off",
		description: "Lock backs off after retryable errors as it does for a busy lock, and " +
			"gives up after a few seconds.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			t.server.FailCommands(replyLoading)
			_, err := a.Lock(t.timeout(10*time.Second), key, ttl)
			assertOtherError(t, err)
			t.server.Recover()
			assert.LessOrEqual(t, len(a.Requests()), 30)
		},
	},
	{
		name: "A9_waiting_holds_no_connection",
		description: "Twenty waiters share one pooled connection with the holder and do not " +
			"delay its Unlock.",
		run: func(t *fixture) {
			a := t.newClient("A", poolSize(1))
			lock := a.mustAcquire(key)
			var wg sync.WaitGroup
			for range 20 {
				wg.Go(func() { a.mustLockAndUnlock(ctx) })
			}
			a.awaitCommands(40)
			start := time.Now()
			assert.NoError(t, lock.Unlock(ctx))
			assertWithin(t, start, 0)
			wg.Wait()
		},
	},
}
