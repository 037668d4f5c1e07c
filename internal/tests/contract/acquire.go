package contract

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"sync/atomic"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// acquireCases cover a single attempt to acquire a lock.
var acquireCases = []testCase{
	{
		name: "A1_retry_after_lost_reply_is_not_busy",
		description: "When the reply to an acquire is lost, the command is retried. The caller " +
			"gets the lock or an error, but is never refused because of its own key.",
		run: func(t *fixture) {
			a := t.newClient("A")
			for lost := 1; lost < sendsPerCommand; lost++ {
				a.LoseReply(resp.Acquires, lost)
				lock, err := a.TryLock(ctx, fmt.Sprint("order:", lost), ttl)
				assert.NotErrorIs(t, err, t.ErrNotAcquired, "refused because of its own key")
				if err == nil {
					assert.NoError(t, lock.Unlock(ctx))
				}
			}
		},
	},
	{
		name: "A1_all_replies_lost_is_an_error",
		description: "When every reply is lost, the outcome is unknown. The caller gets an " +
			"error, and no key is left behind.",
		run: func(t *fixture) {
			a := t.newClient("A")
			a.LoseReply(resp.Acquires, always)
			_, err := a.TryLock(ctx, key, ttl)
			assertOtherError(t, err)
		},
	},
	{
		name: "A1_lost_reply_to_last_retry_is_an_error",
		description: "Only the last retry reaches Redis, and its reply is lost. The caller gets " +
			"an error, and no key is left behind.",
		run: func(t *fixture) {
			a := t.newClient("A")
			var arrived atomic.Bool
			a.LoseRequest(resp.Acquires, sendsPerCommand-1)
			a.LoseReply(onMatch(resp.Acquires, func() { arrived.Store(true) }), always)
			_, err := a.TryLock(ctx, key, ttl)
			assertOtherError(t, err)
			assert.True(t, eventually(arrived.Load), "the last retry was never sent")
		},
	},
	{
		name:        "A1_lost_request_is_retried",
		description: "An acquire that never reached Redis is retried and succeeds.",
		run: func(t *fixture) {
			a := t.newClient("A")
			a.LoseRequest(resp.Acquires, sendsPerCommand-1)
			_, err := a.TryLock(ctx, key, ttl)
			assert.NoError(t, err)
		},
	},
	{
		name:        "A1_retry_on_held_lock_is_busy",
		description: "A retry does not mistake another client's key for its own.",
		run: func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			b := t.newClient("B")
			b.LoseReply(resp.Acquires, 2)
			_, err := b.TryLock(ctx, key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired)
		},
	},
	{
		name: "A2_failed_acquire_is_rolled_back",
		description: "A failed acquire deletes the key that it may have created, even if it " +
			"failed because the caller's context was cancelled.",
		run: func(t *fixture) {
			a := t.newClient("A", noRetries)
			ctx, cancel := context.WithCancel(ctx)
			a.LoseReply(onMatch(resp.Acquires, cancel), 1)
			_, err := a.TryLock(ctx, key, ttl)
			assertErrorIsOnly(t, err, context.Canceled)
			a.awaitRollback()
			assertRedisState(t)
		},
	},
	{
		name: "A2_shutdown_during_an_acquire_leaves_no_key",
		description: "The context is cancelled while an acquire is on its way to a healthy Redis, " +
			"and the process closes its client as soon as the call has returned.",
		only: virtualTime,
		skip: usesQuorum, // It must call WaitForReleases; see TestShutdownDuringAnAcquire.
		run: func(t *fixture) {
			for _, acquire := range []func(*client) acquireFunc{
				func(c *client) acquireFunc { return c.TryLock },
				func(c *client) acquireFunc { return c.Lock },
			} {
				a := t.newClient("A")
				ctx, cancel := context.WithCancel(ctx)
				time.AfterFunc(time.Millisecond, cancel)
				a.delayNext(resp.Acquires, 40*time.Millisecond, func() {
					if lock, err := acquire(a)(ctx, key, ttl); err == nil {
						assert.NoError(t, lock.Unlock(ctx)) // lock 03 waits for the reply
					}
					assert.NoError(t, a.Redis().Close())
				})
				assertRedisState(t)
			}
		},
	},
	{
		name: "A2_cancelled_acquire_waits_briefly_for_its_rollback",
		description: "While Redis hangs, a cancelled first attempt returns within 50 ms, and a " +
			"TryLock that reaches its deadline does not wait at all.",
		since: "04",
		only:  virtualTime,
		run: func(t *fixture) {
			const after = 100 * time.Millisecond
			a := t.newClient("A")
			t.server.Hang()
			for _, acquire := range []acquireFunc{a.TryLock, a.Lock} {
				ctx, cancel := context.WithCancel(ctx)
				time.AfterFunc(after, cancel)
				start := time.Now()
				_, err := acquire(ctx, key, ttl)
				assertErrorIsOnly(t, err, context.Canceled)
				assertWithin(t, start, after+50*time.Millisecond)
			}
			start := time.Now()
			_, err := a.TryLock(t.timeout(after), key, ttl)
			assertErrorIsOnly(t, err, context.DeadlineExceeded)
			assertWithin(t, start, after)
			t.server.Resume()
		},
	},
	{
		name: "A2_rollback_outlasts_a_stall",
		description: "Redis executes an acquire, and then no release gets through for fifteen " +
			"seconds. The key is still removed soon afterwards.",
		only: virtualTime,
		run: func(t *fixture) {
			const stall = 15 * time.Second
			a := t.newClient("A")
			ctx, cancel := context.WithCancel(ctx)
			a.LoseReply(onMatch(resp.Acquires, cancel), 1)
			end := time.Now().Add(stall)
			a.LoseRequest(func(args []string) bool {
				return resp.Releases(args) && time.Now().Before(end)
			}, always)
			_, err := a.TryLock(ctx, key, ttl)
			assertErrorIsOnly(t, err, context.Canceled)
			t.advanceTo(stall - time.Second)
			assert.NotZero(t, t.server.TTL(redisKey), "the stall did not block the rollback")
			t.advanceTo(stall + time.Second)
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
		},
	},
	{
		name: "A2_rollback_outlasts_a_stall_under_load",
		description: "Redis stalls for 13 seconds. One acquire has reached it, and more than a " +
			"thousand others time out without a connection. Its key is still removed.",
		only: virtualTime,
		skip: tooSlowForRaceDetector,
		run: func(t *fixture) {
			a := t.newClient("A", poolSize(1))
			t.server.Hang()
			go a.TryLock(ctx, key, ttl)
			t.advance(100 * time.Millisecond)
			for range 1100 {
				go a.locker.TryLock(ctx, otherKey, ttl)
			}
			t.advanceTo(13 * time.Second)
			t.server.Resume()
			t.advance(5 * time.Second)
			assert.Contains(t, a.Requests(), "acquire", "no acquire reached Redis")
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
		},
	},
	{
		name:        "A2_rollback_spares_the_holder",
		description: "Rolling back a failed acquire does not touch another client's key.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			b := t.newClient("B")
			b.LoseReply(resp.Acquires, always)
			_, err := b.TryLock(ctx, key, ttl)
			assertOtherError(t, err)
			// Without this wait, B's last attempt could arrive after A's release, and succeed.
			rolledBack := func() bool { return slices.Contains(b.Requests(), "release") }
			require.True(t, eventually(rolledBack), "B sent no rollback")
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name: "A2_busy_retry_is_rolled_back",
		description: "An acquire gets no reply, and its retry finds the lock busy. The first send " +
			"can still create the key, so it is rolled back.",
		only: virtualTime,
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			b := t.newClient("B")
			b.LoseReply(resp.Acquires, 1)
			_, err := b.TryLock(ctx, key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired)
			rolledBack := func() bool { return slices.Contains(b.Requests(), "release") }
			assert.True(t, eventually(rolledBack), "B sent no rollback")
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name: "A2_delayed_acquire_blocks_for_one_ttl",
		description: "An acquire that arrives after its own rollback blocks other clients for " +
			"one TTL. That cannot be prevented, so the error warns of it.",
		run: func(t *fixture) {
			a := t.newClient("A", noRetries, contextTimeouts)
			acquire := a.DeliverLate(resp.Acquires)
			rollback := a.DeliverLate(resp.Releases)
			_, err := a.TryLock(t.timeout(100*time.Millisecond), key, ttl)
			assertErrorIsOnly(t, err, context.DeadlineExceeded)
			assert.Regexp(t, orphanWarning+" locked for up to 30s$", err, "no orphan warning")
			assertRedisState(t)

			eventually(rollback.Caught)
			rollback.Deliver()
			acquire.Deliver()
			t.expect(redisKey, anyValue)
			_, err = t.newClient("B").TryLock(ctx, key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired)
		},
	},
	{
		name: "A3_hung_redis_is_an_error",
		description: "An acquire on a hung Redis fails. If Redis executes it later, the key " +
			"expires within one TTL.",
		run: func(t *fixture) {
			t.requestTimeout = 0 // the default is under test
			a := t.newClient("A", noRetries, shortReadTimeout)
			t.server.Hang()
			start := time.Now()
			_, err := a.TryLock(ctx, key, ttl)
			assertWithin(t, start, 3*time.Second)
			assertOtherError(t, err)
			t.server.Resume()
			t.expect(redisKey, anyValue)
		},
	},
	{
		name: "A3_lock_honours_the_deadline",
		description: "With ContextTimeoutEnabled, Lock returns at its deadline although Redis " +
			"hangs and a rollback is due. It does not report the lock as busy.",
		run: func(t *fixture) {
			a := t.newClient("A", noRetries, contextTimeouts)
			t.server.Hang()
			start := time.Now()
			_, err := a.Lock(t.timeout(100*time.Millisecond), key, ttl)
			assertWithin(t, start, time.Second)
			assertErrorIsOnly(t, err, context.DeadlineExceeded)
			t.server.Resume()
			t.expect(redisKey, anyValue)
		},
	},
	{
		name: "A4_redis_error_is_not_busy",
		description: "An error reply is never reported as ErrNotAcquired, whether the lock is " +
			"free or held.",
		run: func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			b := t.newClient("B")
			for _, reply := range t.errorReplies() {
				t.server.FailCommands(reply)
				_, err := b.TryLock(ctx, otherKey, ttl)
				assertOtherError(t, err)
				_, err = b.TryLock(ctx, key, ttl)
				assertRedisError(t, err, reply)
				t.server.Recover()
			}
		},
	},
	{
		name: "A4_done_context_sends_nothing",
		description: "If the context is already done, TryLock and Lock return its error without " +
			"sending a command.",
		run: func(t *fixture) {
			a := t.newClient("A")
			assertSends(t, a, 0, func() {
				for _, done := range doneContexts() {
					_, err := a.TryLock(done, key, ttl)
					assertErrorIsOnly(t, err, done.Err())
					_, err = a.Lock(done, key, ttl)
					assertErrorIsOnly(t, err, done.Err())
				}
			})
		},
	},
	{
		name:        "A5_no_lock_without_redis",
		description: "Acquiring fails while Redis is down, and works again after a restart.",
		run: func(t *fixture) {
			a := t.newClient("A")
			t.newClient("B").mustAcquire(otherKey)
			t.server.Crash()
			_, err := a.TryLock(ctx, key, ttl)
			assertOtherError(t, err)
			_, err = a.Lock(t.timeout(200*time.Millisecond), key, ttl)
			assertUnknownOutcome(t, err)

			t.server.Restart()
			assertRedisState(t)
			// go-redis repeats its last dial error for up to a second.
			eventually(func() bool { return a.Redis().Ping(ctx).Err() == nil })
			a.mustAcquire(key)
		},
	},
	{
		name:        "A5_lock_gives_up_without_redis",
		description: "Lock gives up on a Redis that is down, long before its deadline.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			t.server.Crash()
			start := time.Now()
			_, err := a.Lock(t.timeout(time.Minute), key, ttl)
			assertWithin(t, start, 10*time.Second)
			assertOtherError(t, err)
			t.server.Restart()
		},
	},
	{
		name:        "A5_no_lock_without_memory",
		description: "Acquiring fails while Redis is out of memory.",
		run: func(t *fixture) {
			a := t.newClient("A")
			t.server.ExhaustMemory()
			_, err := a.TryLock(ctx, key, ttl)
			assertOtherError(t, err)
			t.server.RestoreMemory()
			_, err = a.TryLock(ctx, key, ttl)
			assert.NoError(t, err)
		},
	},
	{
		name: "A5_no_lock_without_randomness",
		description: "If the random source fails, acquiring fails instead of using a predictable " +
			"token. Short reads from the source still produce a full token.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			// rand.Reader is global, so this case must not run in parallel with anything.
			original := rand.Reader
			defer func() { rand.Reader = original }()

			rand.Reader = iotest.ErrReader(errInjected)
			assertSends(t, a, 0, func() {
				for _, acquire := range []acquireFunc{a.TryLock, a.Lock} {
					_, err := acquire(ctx, key, ttl)
					assert.ErrorContains(t, err, errInjected.Error())
					assertOtherError(t, err)
				}
			})

			rand.Reader = iotest.OneByteReader(original)
			assert.NotRegexp(t, "0{20}$", a.mustAcquire(key).value)
		},
	},
	{
		name:        "A5_success_creates_the_key",
		description: "TryLock and Lock succeed only after Redis has created the key.",
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, acquire := range []acquireFunc{a.TryLock, a.Lock} {
				lock, err := acquire(ctx, key, ttl)
				require.NoError(t, err)
				assertRedisState(t)
				assert.NoError(t, lock.Unlock(ctx))
			}
		},
	},
	{
		name:        "A6_holder_has_a_key_with_a_ttl",
		description: "The holder's key has a TTL and excludes other clients until it is released.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			assert.Positive(t, t.server.TTL(redisKey))
			b := t.newClient("B")
			_, err := b.TryLock(ctx, key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired)

			assert.NoError(t, lock.Unlock(ctx))
			assertRedisState(t)
			_, err = b.Lock(ctx, key, ttl)
			assert.NoError(t, err)
		},
	},
	{
		name: "A6_lost_expire_leaves_no_permanent_key",
		description: "Losing every command that sets a TTL separately must not leave a key that " +
			"never expires.",
		run: func(t *fixture) {
			a := t.newClient("A")
			a.LoseRequest(resp.Extends, sendsPerCommand)
			_, _ = a.TryLock(ctx, key, ttl) // may succeed or fail
			assertRedisState(t)
		},
	},
	{
		name: "A6_crash_blocks_for_one_ttl",
		description: "A client that crashes right after its first command leaves a key that " +
			"expires.",
		run: func(t *fixture) {
			a := t.newClient("A")
			crashed := false
			a.LoseReply(onMatch(resp.Acquires, func() { crashed = true }), 1)
			a.LoseRequest(func([]string) bool { return crashed }, always)
			_, err := a.TryLock(ctx, key, ttl)
			assertOtherError(t, err)

			t.expect(redisKey, anyValue)
			_, err = t.newClient("B").TryLock(ctx, key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired)
		},
	},
	{
		name: "A7_key_without_ttl_is_not_repaired",
		description: "Another program's key without a TTL counts as held. Giving it a TTL would " +
			"let a second holder in.",
		run: func(t *fixture) {
			a := t.newClient("A")
			t.setForeignKey(redisKey, noTTL)
			_, err := a.TryLock(ctx, key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired)
			_, err = a.Lock(t.timeout(100*time.Millisecond), key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
			assert.Equal(t, sim.Forever, t.server.TTL(redisKey))
		},
	},
	{
		name:        "A8_sub_millisecond_ttl_is_rejected",
		description: "A TTL below one millisecond is rejected before anything is sent.",
		run: func(t *fixture) {
			a := t.newClient("A")
			invalid := []time.Duration{0, -1, -time.Second, 1, 999 * time.Microsecond}
			assertSends(t, a, 0, func() {
				for _, ttl := range invalid {
					assertAcquireFails(t, a, key, ttl)
				}
			})
		},
	},
	{
		name: "A9_busy_reply_may_outlast_the_ttl",
		description: "A reply that takes longer than the TTL cannot grant the lock, but can " +
			"still report it as busy. Waiters with short TTLs rely on this on a loaded machine.",
		only: virtualTime,
		skip: usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A")
			a.mustAcquire(key)
			a.delayNext(resp.Acquires, 500*time.Millisecond, func() {
				_, err := a.TryLock(ctx, key, 200*time.Millisecond)
				assertErrorIsOnly(t, err, t.ErrNotAcquired)
			})
		},
	},
	{
		name: "A2_late_grant_is_rolled_back",
		description: "A grant that arrives after the TTL is an error, and its key is removed. " +
			"A slow one that arrives in time is accepted.",
		only: virtualTime,
		skip: usesQuorum, // its request timeout ends first
		run: func(t *fixture) {
			a := t.newClient("A")
			a.delayNext(resp.Acquires, 500*time.Millisecond, func() {
				_, err := a.TryLock(ctx, key, 500*time.Millisecond)
				assert.ErrorContains(t, err, "after the lease")
				assert.Regexp(t, orphanWarning, err)
			})
			t.advance(time.Millisecond)
			assert.Empty(t, t.server.Value(redisKey), "the key was left behind")

			a.delayNext(resp.Acquires, 500*time.Millisecond, func() {
				lock, err := a.TryLock(ctx, key, 550*time.Millisecond)
				require.NoError(t, err)
				assert.NoError(t, lock.Unlock(ctx))
			})
		},
	},
	{
		name:        "A8_ttl_has_millisecond_precision",
		description: "The key gets the requested TTL, rounded down to whole milliseconds.",
		run: func(t *fixture) {
			t.requestTimeout = 0 // a longer one may not fit in the short TTL
			a := t.newClient("A")
			short := t.minTTL() * time.Duration(t.timeoutFactor)
			valid := []time.Duration{short, short + 500*time.Microsecond, ttl, 24 * time.Hour}
			for _, requested := range valid {
				lock, err := a.TryLock(ctx, key, requested)
				require.NoError(t, err)
				want := requested.Truncate(time.Millisecond)
				assert.GreaterOrEqual(t, t.server.TTL(redisKey), want-t.server.Slack())

				err = lock.Unlock(ctx)
				if requested >= ttl { // a shorter one may have expired on a real server
					assert.NoError(t, err)
				}
			}
		},
	},
	{
		name: "A11_wrong_key_type_is_an_error",
		description: "A hash or a list under the lock's key is an error, not a held lock, and is " +
			"left unchanged.",
		run: func(t *fixture) {
			a := t.newClient("A")
			rdb := t.newClient("C").Redis()
			rdb.HSet(ctx, "lock:a hash", "field", "value")
			rdb.RPush(ctx, "lock:a list", "one", "two")
			for range 2 {
				_, err := a.TryLock(ctx, "a hash", ttl)
				assertOtherError(t, err)
				_, err = a.TryLock(ctx, "a list", ttl)
				assertOtherError(t, err)
			}

			assert.Equal(t, "value", rdb.HGet(ctx, "lock:a hash", "field").Val())
			assert.EqualValues(t, 2, rdb.LLen(ctx, "lock:a list").Val())
			for _, redisKey := range []string{"lock:a hash", "lock:a list"} {
				assert.Equal(t, sim.Forever, t.server.TTL(redisKey), redisKey)
				t.expireKey(redisKey)
			}
		},
	},
}
