package contract

import (
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
)

// deadlineCases cover when and why the holder's context is cancelled.
var deadlineCases = []testCase{
	{
		name: "C6_panic_in_a_renewal_becomes_the_cause",
		description: "The caller cannot recover a panic on the watchdog's goroutine, so it " +
			"counts as a failed renewal and appears in the cause.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			restore := a.panicOnCommands()
			t.advanceTo(time.Minute)
			assertLost(t, lock)
			assert.ErrorContains(t, lock.cause(), errInjected.Error())
			restore()
		},
	},
	{
		name: "C8_err_does_not_wait_for_a_timer",
		description: "A holder that resumes at its deadline sees a cancelled context, even if " +
			"the lock's timer has not fired yet.",
		run: func(t *fixture) {
			a := t.newClient("A")
			for i := range 100 { // the sleep and the timer end together, in random order
				lock := a.mustAcquire(fmt.Sprint("order:", i))
				t.server.FailCommands(replyLoading)
				time.Sleep(lock.remaining()) // virtual
				assertLost(t, lock)
				t.server.Recover()
			}
		},
	},
	{
		name:        "W3_done_while_a_renewal_hangs",
		description: "Done is closed at the deadline although a renewal is still in flight.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.advanceTo(12 * time.Second) // the deadline is now 39.698s; the key expires at 40s
			t.server.Hang()
			<-lock.Context().Done()
			assert.Less(t, t.now(), 39700*time.Millisecond)
			assertLost(t, lock)
			t.server.Resume()
		},
	},
	{
		name: "W3_context_is_cancelled_before_the_key_expires",
		description: "Whatever makes the renewals fail, the context is cancelled shortly before " +
			"the key can expire, and the cause names the failure.",
		run: func(t *fixture) {
			a := t.newClient("A")
			refuse := func() { t.server.FailCommands(replyLoading) }
			faults := []struct {
				start, stop func()
				cause       string
			}{
				{start: t.server.Hang, stop: t.server.Resume, cause: "no reply"},
				{start: refuse, stop: t.server.Recover, cause: replyLoading},
				{start: t.server.Crash, stop: t.server.Restart, cause: "connection refused"},
				{start: a.Partition, stop: a.Heal, cause: "connection refused"},
			}
			for _, fault := range faults {
				lock := a.mustAcquire(key)
				t.advance(12 * time.Second) // renewed at 10s, so the key expires at 40s
				fault.start()
				t.advance(27500 * time.Millisecond)
				assertRedisState(t)

				t.advance(499 * time.Millisecond)
				assertLost(t, lock)
				assert.ErrorContains(t, lock.cause(), fault.cause)
				assert.Positive(t, t.server.TTL(redisKey), "the key expired first")
				fault.stop()
				t.advance(30 * time.Second)
			}
		},
	},
	{
		name: "W3_until_is_conservative",
		description: "The deadline counts from when the command was sent, minus a drift margin, " +
			"so it is never later than the key's expiry.",
		run: func(t *fixture) {
			const validity = ttl - ttl/100 - 2*time.Millisecond
			const latency = 900 * time.Millisecond
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			assert.Equal(t, validity, lock.remaining())

			renewal := a.DeliverLate(resp.Extends)
			t.advanceTo(10*time.Second + latency)
			renewal.Deliver()
			assert.LessOrEqual(t, lock.remaining(), t.server.TTL(redisKey)-latency,
				"the lease counts from the reply to the renewal")

			a.delayNext(resp.Acquires, latency, func() { lock = a.mustAcquire(otherKey) })
			assert.LessOrEqual(t, lock.remaining(), t.server.TTL(lock.redisKey)-latency,
				"the lease counts from the reply to the acquire")

			// Redis gets whole milliseconds, so the fraction must not count.
			lock, err := a.TryLock(ctx, "order:3", ttl+999*time.Microsecond)
			require.NoError(t, err)
			assert.Equal(t, validity, lock.remaining())
		},
	},
	{
		name: "W3_late_extend_revives_nothing",
		description: "An Extend whose reply arrives after the deadline returns ErrNotHeld and " +
			"does not move the deadline.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.outageBetween(12*time.Second, 39200*time.Millisecond)
			extend := a.DeliverLate(resp.Extends)
			wait := async(func() error { return lock.Extend(ctx, ttl) })
			t.advanceTo(39800 * time.Millisecond) // after the deadline, before the key expires
			assertLost(t, lock)
			deadline := lock.Until()

			extend.Deliver()
			assert.Equal(t, ttl, t.server.TTL(redisKey))
			assertErrorIsOnly(t, wait(), t.ErrNotHeld)
			assert.Equal(t, deadline, lock.Until())
		},
	},
	{
		name: "W3_late_renewal_revives_nothing",
		description: "A renewal that succeeds after the deadline does not revive the lease, " +
			"because the holder has already been told to stop.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.advanceTo(25 * time.Second)
			t.server.Hang()
			t.advanceTo(49800 * time.Millisecond) // after the deadline, before the key expires
			assertLost(t, lock)

			t.server.Resume() // executes the pending renewals
			assert.Positive(t, t.server.TTL(redisKey), "the key expired first")
			assertLost(t, lock)
			assertErrorIsOnly(t, lock.Extend(ctx, ttl), t.ErrNotHeld)
			t.advanceTo(5 * time.Minute)
			assert.Zero(t, t.server.TTL(redisKey), "the key is still being renewed")
		},
	},
	{
		name: "W4_W5_next_renewal_detects_a_loss",
		description: "The next renewal detects a missing or replaced key. The loss is final, and " +
			"the cause says which it was.",
		run: func(t *fixture) {
			a := t.newClient("A")
			restartEmpty := func() {
				t.server.RestartEmpty()
				t.expect(redisKey, noKey)
			}
			losses := []struct {
				inject func()
				want   error
			}{
				{func() { t.expireKey(redisKey) }, t.ErrExpired},
				{func() { t.setForeignKey(redisKey, time.Hour) }, t.ErrStolen},
				{restartEmpty, t.ErrExpired},
			}
			for i, loss := range losses {
				lock := a.mustAcquire(key)
				t.advance(11 * time.Second)
				loss.inject()
				t.advance(9*time.Second + time.Millisecond)
				assertLost(t, lock)
				assertErrorIsOnly(t, lock.cause(), loss.want)
				assertErrorIsOnly(t, lock.Extend(ctx, ttl), loss.want)
				assertErrorIsOnly(t, lock.Unlock(ctx), loss.want)
				assertErrorIsOnly(t, lock.cause(), loss.want) // Unlock does not replace it

				t.advance(40 * time.Second)
				assertRedisState(t)
				assert.Len(t, t.renewalTimes(), i+1, "renewed after the loss")
				t.expireKey(redisKey)
			}
		},
	},
	{
		name: "W4_next_lock_after_a_loss_is_renewed",
		description: "After a loss the client can acquire the lock again. The new lease is " +
			"renewed, and the stale handle cannot harm it.",
		run: func(t *fixture) {
			a := t.newClient("A")
			stale := a.mustAcquire(key)
			t.advanceTo(time.Second)
			t.expireKey(redisKey)
			t.advanceTo(11 * time.Second)
			assertLost(t, stale)
			assertErrorIsOnly(t, stale.cause(), t.ErrExpired)

			lock := a.mustAcquire(key)
			t.advanceTo(time.Minute)
			assertErrorIsOnly(t, stale.Unlock(ctx), t.ErrStolen)
			t.advanceTo(2 * time.Minute)
			assertRedisState(t)
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name:        "do_cancels_the_work",
		description: "Do cancels the function's context when the lease is lost.",
		run: func(t *fixture) {
			a := t.newClient("A")
			err := a.Do(ctx, func(work context.Context) error {
				t.expireKey(redisKey)
				<-work.Done()
				assert.ErrorIs(t, context.Cause(work), t.ErrLockLost)
				return errInjected
			})
			assertErrorIsOnly(t, err, t.ErrExpired)
			assert.ErrorIs(t, err, errInjected)
			assert.ErrorIs(t, err, t.ErrLockLost)
			assert.Equal(t, 10*time.Second, t.now(), "the first renewal should detect the loss")
		},
	},
	{
		name: "W7_max_hold",
		description: "WithMaxHold limits both the lease and the key. It counts from when the " +
			"acquire was sent.",
		run: func(t *fixture) {
			a := t.newClient("A").withOptions(locks.Options{MaxHold: 70 * time.Second})
			lock := a.mustAcquire(key)
			t.advanceTo(69 * time.Second)
			assertRedisState(t)
			t.advanceTo(70*time.Second + time.Millisecond)
			assertLost(t, lock)
			assert.ErrorContains(t, lock.cause(), "longest time allowed, 1m10s")
			assert.Zero(t, t.server.TTL(redisKey), "the key outlives the limit")

			a.delayNext(resp.Acquires, 900*time.Millisecond, func() {
				lock = a.mustAcquire(otherKey)
			})
			t.advanceTo(140*time.Second + 2*time.Millisecond)
			assertLost(t, lock)
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrExpired)
		},
	},
	{
		name: "W7_max_hold_between_renewals",
		description: "Done is closed on time if the limit falls between two renewals. The cause " +
			"names the limit, not an earlier outage.",
		run: func(t *fixture) {
			a := t.newClient("A").withOptions(locks.Options{
				MaxHold:    70 * time.Second,
				RenewEvery: 20 * time.Second,
			})
			lock := a.mustAcquire(key)
			t.outageBetween(19*time.Second, 21*time.Second)
			<-lock.Context().Done()
			assert.Positive(t, t.server.TTL(redisKey), "the key expired first")
			assert.Greater(t, t.now(), 69*time.Second)
			assertLost(t, lock)
			assert.ErrorContains(t, lock.cause(), "longest time allowed")
		},
	},
	{
		name: "W7_outage_before_max_hold_is_the_cause",
		description: "If an outage ends the lease shortly before the limit, the cause names the " +
			"outage.",
		run: func(t *fixture) {
			a := t.newClient("A").withOptions(locks.Options{MaxHold: 10 * time.Minute})
			lock := a.mustAcquire(key)
			t.outageBetween(9*time.Minute+11*time.Second, 9*time.Minute+40*time.Second)
			assertLost(t, lock)
			assert.ErrorContains(t, lock.cause(), "LOADING")
		},
	},
	{
		name: "W7_zero_max_hold_is_unlimited",
		description: "WithMaxHold(0) means no limit, so an unset configuration value can be " +
			"passed on.",
		run: func(t *fixture) {
			lock := t.newClient("A").withZeroOptions().mustAcquire(key)
			t.advanceTo(10 * time.Minute)
			assert.NoError(t, lock.cause())
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name: "W7_no_renewal_burst_at_max_hold",
		description: "Near the limit, renewals cannot extend the key but still detect a loss, so " +
			"they keep their normal interval. The cause names the limit, not Redis.",
		run: func(t *fixture) {
			a := t.newClient("A")
			a.addLatency(10 * time.Millisecond)
			for _, maxHold := range []time.Duration{ttl, 65 * time.Second} {
				before := len(t.renewalTimes())
				lock := a.withOptions(locks.Options{MaxHold: maxHold}).mustAcquire(key)
				t.advance(maxHold + time.Second)
				assertLost(t, lock)
				assert.ErrorContains(t, lock.cause(), "longest time allowed")
				assert.LessOrEqual(t, len(t.renewalTimes())-before, int(maxHold/(ttl/3)))
			}
		},
	},
	{
		name: "A3_W3_async_client_keeps_deadlines",
		description: "An AsyncAutoPipeline client blocks when a reply is read, not when the " +
			"command is sent. Done and the caller's deadline are still on time.",
		run: func(t *fixture) {
			a := t.newClient("A", func(o *redis.Options) { o.ReadTimeout = 20 * time.Second })
			pipeliner, err := a.Redis().AsyncAutoPipeline()
			require.NoError(t, err)
			a.locker = t.newLocker(pipeliner, locks.Options{})
			lock, err := a.TryLock(ctx, key, 6*time.Second)
			require.NoError(t, err)

			t.server.Hang()
			<-lock.Context().Done()
			assert.Positive(t, t.server.TTL(redisKey), "the key expired first")
			assertLost(t, lock)

			start := time.Now()
			_, err = a.TryLock(t.timeout(100*time.Millisecond), otherKey, ttl)
			assertWithin(t, start, 200*time.Millisecond)
			assertErrorIsOnly(t, err, context.DeadlineExceeded)
			t.server.Resume()
			t.expect(keyPrefix+otherKey, anyValue)
		},
	},
}
