package contract

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// releaseOutcomeCases cover whether Unlock reports success, a lost lock or an unknown outcome.
var releaseOutcomeCases = []testCase{
	{
		name:        "R4_expired_is_one_round_trip",
		description: "A missing key is a definite result, ErrExpired, and is not retried.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.expireKey(redisKey)
			assertSends(t, a, 1, func() { assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrExpired) })
		},
	},
	{
		name:        "R4_stolen_is_one_round_trip",
		description: "Another client's key is a definite result, ErrStolen, and is not retried.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.setForeignKey(redisKey, ttl)
			assertSends(t, a, 1, func() { assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrStolen) })
		},
	},
	{
		name:        "R4_expired_and_stolen_differ",
		description: "ErrExpired and ErrStolen are distinct, and both match ErrNotHeld.",
		run: func(t *fixture) {
			assert.NotErrorIs(t, t.ErrExpired, t.ErrStolen, "expired and stolen are one error")
			assert.NotErrorIs(t, t.ErrStolen, t.ErrExpired, "expired and stolen are one error")
			assert.ErrorIs(t, t.ErrExpired, t.ErrNotHeld)
			assert.ErrorIs(t, t.ErrStolen, t.ErrNotHeld)
			assert.NotErrorIs(t, t.ErrNotHeld, t.ErrNotAcquired)
			assert.NotErrorIs(t, t.ErrNotAcquired, t.ErrNotHeld)
		},
	},
	{
		name: "R4_redis_error_is_not_a_loss",
		description: "An error reply does not mean that the lock is lost, and Unlock can be " +
			"retried.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			for _, reply := range t.errorReplies() {
				t.server.FailCommands(reply)
				assertRedisError(t, lock.Unlock(ctx), reply)
				assertRedisState(t)
			}
			t.server.Recover() // only now, or a background retry could release the lock
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name: "R4_rejected_release_does_not_hide_a_loss",
		description: "A release that Redis rejected was not executed. If the key is missing " +
			"later, the lock was lost.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.server.FailCommands(replyPermanent)
			assertSends(t, a, 1, func() { assertOtherError(t, lock.Unlock(ctx)) })
			t.server.Recover()
			t.expireKey(redisKey)
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrExpired)
		},
	},
	{
		name: "R4_unsent_release_does_not_hide_a_loss",
		description: "A dial error proves that the release was not sent. If the key is missing " +
			"later, the lock was lost.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A", noRedial)
			lock := a.mustAcquire(key)
			a.Partition()
			a.Redis().Ping(ctx) // makes go-redis discard its broken connection
			assertUnknownOutcome(t, lock.Unlock(ctx))
			t.expireKey(redisKey)
			a.Heal()
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrExpired)
		},
	},
	{
		name:        "R4_unlock_can_be_retried_after_a_partition",
		description: "Unlock fails during a network partition and succeeds once it has healed.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.Partition()
			start := time.Now()
			assertUnknownOutcome(t, lock.Unlock(ctx))
			assertWithin(t, start, 3*time.Second)
			a.Heal()
			assertRedisState(t)
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name:        "R4_unlock_can_be_retried_after_a_restart",
		description: "Unlock fails while Redis is down and succeeds once it is back with its data.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.server.Crash()
			start := time.Now()
			assertUnknownOutcome(t, lock.Unlock(ctx))
			assertWithin(t, start, 3*time.Second)
			t.server.Restart()
			assertRedisState(t)
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name: "R4_hung_redis_is_an_unknown_outcome",
		description: "Unlock on a hung Redis reports an unknown outcome, and a later call gets a " +
			"definite result.",
		run: func(t *fixture) {
			a := t.newClient("A", shortReadTimeout, noRetries)
			lock := a.mustAcquire(key)
			t.server.Hang()
			start := time.Now()
			assertUnknownOutcome(t, lock.Unlock(ctx))
			assertWithin(t, start, 3*time.Second)
			t.server.Resume()

			eventually(func() bool { return a.Redis().Ping(ctx).Err() == nil })
			err := lock.Unlock(ctx)
			definite := err == nil || errors.Is(err, t.ErrNotHeld) ||
				errors.Is(err, t.ErrReleaseUnconfirmed)
			assert.True(t, definite, "the outcome is still unknown: %v", err)
		},
	},
	{
		name: "R4_lost_reply_is_not_expired",
		description: "The release succeeds but its reply is lost. The retry finds no key, and " +
			"Unlock reports the release as unconfirmed, not the lock as lost.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.LoseReply(resp.Releases, 1)
			assertUnconfirmed(t, lock)
		},
	},
	{
		name:        "R4_lost_request_is_retried",
		description: "A release that never reached Redis is retried.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.LoseRequest(resp.Releases, 1)
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name: "R4_unlock_can_be_retried_after_lost_replies",
		description: "The handle remembers that a release may have run, even across an error " +
			"reply, so a later Unlock reports it as unconfirmed.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			restore := a.loseAllReplies(resp.Releases)
			assertUnknownOutcome(t, lock.Unlock(ctx))
			assert.Zero(t, t.server.TTL(redisKey), "the release was not executed")

			t.server.FailCommands(replyPermanent)
			restore() // only now, or a background retry could get a reply
			assertOtherError(t, lock.Unlock(ctx))
			t.server.Recover()
			assertUnconfirmed(t, lock)
		},
	},
	{
		name: "R4_lost_reply_is_not_stolen",
		description: "All replies to A's release are lost, and B acquires the lock. A's TTL has " +
			"not elapsed, so its release may have worked, and a retry is unconfirmed.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			restore := a.loseAllReplies(resp.Releases)
			assertUnknownOutcome(t, lock.Unlock(ctx))
			restore()
			t.newClient("B").mustAcquire(key)
			assertUnconfirmed(t, lock)
		},
	},
	{
		name: "R4_resent_release_does_not_hide_a_loss",
		description: "Redis loses A's key, and B acquires the lock. A's release fails on a dead " +
			"connection and is resent. Do must not report success.",
		run: func(t *fixture) {
			a := t.newClient("A")
			err := a.Do(ctx, func(context.Context) error {
				t.expireKey(redisKey)
				t.newClient("B").mustAcquire(key)
				a.LoseRequest(resp.Releases, 1)
				return nil
			})
			assertErrorIsOnly(t, err, t.ErrReleaseUnconfirmed)
			assert.NotErrorIs(t, err, t.ErrLockLost)
		},
	},
	{
		name: "R4_lost_reply_after_expiry_is_a_loss",
		description: "If the TTL elapsed before Unlock, a lost reply does not turn the loss into " +
			"a success.",
		run: func(t *fixture) {
			t.requestTimeout = 0 // a longer one would not fit in the TTL
			a := t.newClient("A")
			lock, err := a.TryLock(ctx, key, max(50*time.Millisecond, t.minTTL()))
			require.NoError(t, err)
			a.Partition() // prevents renewal
			eventually(func() bool { return t.server.TTL(redisKey) == 0 })
			a.Heal()
			eventually(func() bool { return a.Redis().Ping(ctx).Err() == nil })

			a.LoseReply(resp.Releases, 1)
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrExpired)
		},
	},
	{
		name:        "R4_unlock_works_without_memory",
		description: "Unlock works while Redis is out of memory.",
		only:        realRedis,
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.server.ExhaustMemory()
			assert.NoError(t, lock.Unlock(ctx))
			t.server.RestoreMemory()
		},
	},
	{
		name: "R4_demoted_primary_does_not_report_a_loss",
		description: "A client may still be connected to a primary that has become a replica. A " +
			"key that is missing there says nothing about the lock.",
		only: realRedis,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.expireKey(redisKey)
			host, port, err := net.SplitHostPort(t.realServer().Addr())
			require.NoError(t, err)
			a.Redis().Do(ctx, "REPLICAOF", host, port) // a replica of itself

			var promoted atomic.Bool
			a.Redis().AddHook(sim.HookFunc(
				func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
					err := next(ctx, cmd)
					if redis.IsReadOnlyError(err) && !promoted.Swap(true) {
						a.Redis().Do(ctx, "REPLICAOF", "NO", "ONE")
					}
					return err
				}))
			assertErrorIsOnly(t, lock.Unlock(ctx), t.ErrExpired)
			assert.True(t, promoted.Load(), "Unlock believed the replica")
		},
	},
}

// assertUnconfirmed checks that Unlock claims neither success nor a loss, and that this is final.
func assertUnconfirmed(t *fixture, lock *handle) {
	err := lock.Unlock(ctx)
	require.Error(t, err)
	assert.ErrorIs(t, err, t.ErrReleaseUnconfirmed, "Unlock after a lost reply")
	assert.ErrorIs(t, lock.Unlock(ctx), t.ErrNotHeld)
}
