package contract

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
)

// extendCases cover Lock.Extend.
var extendCases = []testCase{
	{
		name:        "extend_lengthens_the_lease",
		description: "Extend sets a longer TTL, and later renewals keep it.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			assert.NoError(t, lock.Extend(ctx, time.Hour))
			assert.Equal(t, time.Hour, t.server.TTL(redisKey))
			assert.Greater(t, lock.remaining(), 59*time.Minute)
			t.advanceTo(30 * time.Minute)
			assert.Greater(t, lock.remaining(), 49*time.Minute)
		},
	},
	{
		name:        "extend_shortens_the_lease",
		description: "Extend sets a shorter TTL, and the watchdog renews often enough for it.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			assert.NoError(t, lock.Extend(ctx, 3*time.Second))
			assert.Equal(t, 3*time.Second, t.server.TTL(redisKey))
			t.advanceTo(time.Minute)
			assert.LessOrEqual(t, t.server.TTL(redisKey), 3*time.Second)
		},
	},
	{
		name: "unconfirmed_shorter_ttl_moves_the_deadline",
		description: "An Extend to a shorter TTL brings the deadline forward even if its outcome " +
			"is unknown.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.server.Hang()
			assertUnknownOutcome(t, lock.Extend(ctx, 5*time.Second))
			assert.LessOrEqual(t, lock.remaining(), 5*time.Second)
			t.advanceTo(5 * time.Second)
			assertLost(t, lock)
			t.server.Resume()
		},
	},
	{
		name: "delayed_shorter_ttl_caps_the_deadline",
		description: "An Extend to a shorter TTL may arrive after a later, longer one has " +
			"succeeded. The deadline allows for that.",
		skip: usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			shorter := a.DeliverLate(resp.Extends)
			assertUnknownOutcome(t, lock.Extend(ctx, 5*time.Second))
			assert.NoError(t, lock.Extend(ctx, time.Minute))

			shorter.Deliver()
			assert.Equal(t, 5*time.Second, t.server.TTL(redisKey))
			assertRedisState(t)
		},
	},
	{
		name:        "shortest_delayed_ttl_caps_the_deadline",
		description: "If several Extend commands may still arrive, the shortest TTL counts.",
		skip:        usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			shorter := a.DeliverLate(resp.Extends)
			assertUnknownOutcome(t, lock.Extend(ctx, 5*time.Second))
			a.DeliverLate(resp.Extends) // never delivered
			assertUnknownOutcome(t, lock.Extend(ctx, time.Minute))
			assert.NoError(t, lock.Extend(ctx, time.Minute))

			shorter.Deliver()
			assert.Equal(t, 5*time.Second, t.server.TTL(redisKey))
			assertRedisState(t)
		},
	},
	{
		name: "delayed_duplicate_caps_the_deadline",
		description: "An Extend succeeds on a retry while its first copy is still in flight. The " +
			"deadline and the renewal interval allow for that copy.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			firstCopy := a.DeliverLate(resp.Extends)
			wait := async(func() error { return lock.Extend(ctx, 5*time.Second) })
			t.advanceTo(200 * time.Millisecond)
			a.Partition()
			a.Heal()
			assert.NoError(t, wait())
			assert.NoError(t, lock.Extend(ctx, time.Minute))

			firstCopy.Deliver()
			assert.Equal(t, 5*time.Second, t.server.TTL(redisKey))
			assertRedisState(t)
			t.advanceTo(time.Minute)
			assert.NoError(t, lock.cause())
		},
	},
	{
		name: "capped_lease_survives_a_lost_renewal",
		description: "While a delayed Extend caps the lease, an unanswered renewal times out " +
			"soon enough to be retried.",
		skip: usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			capLease(t, a, lock, 900*time.Millisecond)
			t.advanceTo(5 * time.Second)
			renewal := a.DeliverLate(resp.Extends)
			t.advanceTo(time.Minute)
			assert.True(t, renewal.Caught(), "no renewal was sent")
			assert.NoError(t, lock.cause())
		},
	},
	{
		name: "capped_lease_retries_until_the_deadline",
		description: "While a delayed Extend caps the lease, failed renewals are still retried " +
			"up to the deadline.",
		skip: usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.advanceTo(time.Second)
			capLease(t, a, lock, 900*time.Millisecond)
			t.outageBetween(5200*time.Millisecond, 5800*time.Millisecond)
			t.advanceTo(time.Minute)
			assert.NoError(t, lock.cause())
		},
	},
	{
		name: "rejected_shorter_ttl_does_not_cap_the_lease",
		description: "If Redis rejects a shorter TTL, the next renewal applies it. Nothing is in " +
			"flight, so a later Extend counts in full.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.server.FailCommands(replyLoading)
			assertOtherError(t, lock.Extend(ctx, 3*time.Second))
			t.server.Recover()
			t.advanceTo(10 * time.Second)
			assertRedisState(t)
			assert.LessOrEqual(t, t.server.TTL(redisKey), 3*time.Second)

			assert.NoError(t, lock.Extend(ctx, time.Hour))
			assert.Greater(t, lock.remaining(), 59*time.Minute)
		},
	},
	{
		name: "abandoned_extend_completes",
		description: "An Extend completes in the background after its caller has given up. Its " +
			"outcome becomes known, so it does not cap the lease.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			extend := a.DeliverLate(resp.Extends)
			err := lock.Extend(t.timeout(100*time.Millisecond), 20*time.Second)
			assertErrorIsOnly(t, err, context.DeadlineExceeded)
			t.advanceTo(200 * time.Millisecond)
			extend.Deliver()

			t.advanceTo(time.Second)
			assert.NoError(t, lock.Extend(ctx, time.Hour))
			assert.Greater(t, lock.remaining(), 59*time.Minute)
		},
	},
	{
		name: "extends_are_serialized",
		description: "Concurrent Extend calls are sent one at a time, so Redis and the holder " +
			"agree on the final TTL.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			first := a.DeliverLate(resp.Extends)
			waitFirst := async(func() error { return lock.Extend(ctx, 5*time.Second) })
			t.advanceTo(200 * time.Millisecond)
			waitSecond := async(func() error { return lock.Extend(ctx, time.Minute) })
			t.advanceTo(400 * time.Millisecond)
			assert.LessOrEqual(t, t.server.TTL(redisKey), ttl, "the second overtook the first")

			first.Deliver()
			assert.NoError(t, waitFirst())
			assert.NoError(t, waitSecond())
			assert.Greater(t, t.server.TTL(redisKey), 59*time.Second)
		},
	},
	{
		name:        "A3_queued_extend_honours_its_context",
		description: "An Extend that is queued behind a hung renewal returns at its own deadline.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			renewal := a.DeliverLate(resp.Extends)
			t.advanceTo(10200 * time.Millisecond)
			assert.True(t, renewal.Caught(), "no renewal was sent")
			start := time.Now()
			err := lock.Extend(t.timeout(100*time.Millisecond), ttl)
			assertWithin(t, start, 100*time.Millisecond)
			assertErrorIsOnly(t, err, context.DeadlineExceeded)
		},
	},
	{
		name:        "W2_failed_extend_does_not_delay_renewal",
		description: "A failed Extend does not postpone the renewal that is due.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.advanceTo(19900 * time.Millisecond)
			t.server.FailCommands(replyLoading)
			assertOtherError(t, lock.Extend(ctx, time.Hour))
			t.server.Recover()
			t.advanceTo(25 * time.Second)
			assert.Equal(t, "[10s 20s]", fmt.Sprint(t.renewalTimes()))
		},
	},
	{
		name:        "W2_rejected_longer_ttl_changes_nothing",
		description: "If Redis rejects a longer TTL, renewals continue with the old one.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.server.FailCommands(replyLoading)
			assertOtherError(t, lock.Extend(ctx, time.Hour))
			t.server.Recover()
			t.advanceTo(time.Minute)
			assert.LessOrEqual(t, t.server.TTL(redisKey), ttl)
		},
	},
	{
		name:        "W2_delayed_renewal_does_not_undo_an_extend",
		description: "A renewal that arrives after a later Extend leaves the longer TTL alone.",
		skip:        usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			renewal := a.DeliverLate(resp.Extends)
			t.advanceTo(12 * time.Second)
			assert.NoError(t, lock.Extend(ctx, time.Hour))
			t.advanceTo(5 * time.Minute)

			renewal.Deliver()
			assert.Greater(t, lock.remaining(), 50*time.Minute)
			assertRedisState(t)
		},
	},
	{
		name:        "W2_resent_renewal_does_not_cap_an_extend",
		description: "An hour after a renewal has lost its reply, an Extend counts in full.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.LoseReply(resp.Extends, 1)
			t.advanceTo(time.Hour + time.Second)
			assert.NoError(t, lock.Extend(ctx, time.Minute))
			assert.Greater(t, lock.remaining(), 59*time.Second)
		},
	},
	{
		name: "W2_renewal_undoes_an_unconfirmed_longer_ttl",
		description: "An Extend to an hour fails, but arrives later. The next renewal finds that " +
			"TTL, and the one after it restores the old one.",
		run: func(t *fixture) {
			a := t.newClient("A")
			leaveAnHour(t, a, a.mustAcquire(key))
			t.advanceTo(2*ttl/3 + time.Second)
			assert.LessOrEqual(t, t.server.TTL(redisKey), ttl)
		},
	},
	{
		name: "W2_slow_link_keeps_a_lock_with_a_longer_ttl",
		description: "A renewal that finds a longer TTL needs no second round trip, for which a " +
			"slow link would leave no time.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			leaveAnHour(t, a, lock)
			a.addLatency(5500 * time.Millisecond)
			t.advanceTo(2 * time.Minute)
			assert.NoError(t, lock.cause())
			assert.LessOrEqual(t, t.server.TTL(redisKey), ttl)
		},
	},
	{
		name:        "W7_restoring_the_ttl_respects_the_max_hold",
		description: "Restoring the TTL does not move the deadline beyond WithMaxHold.",
		run: func(t *fixture) {
			const maxHold = 35 * time.Second
			a := t.newClient("A").withOptions(locks.Options{MaxHold: maxHold})
			lock := a.mustAcquire(key)
			t.server.Set(redisKey, t.server.Value(redisKey), time.Hour)
			a.addLatency(2 * time.Second)
			t.advanceTo(25 * time.Second)
			assert.LessOrEqual(t, t.server.TTL(redisKey), ttl)
			assert.LessOrEqual(t, t.now()+lock.remaining(), maxHold)
		},
	},
	{
		name: "W2_longer_ttl_on_a_replica_is_no_renewal",
		description: "A demoted primary still has the key, with a TTL that a renewal need not " +
			"raise. That does not move the deadline.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			leaveAnHour(t, a, lock)
			t.world.Nodes()[0].FailScriptWrites(replyReadOnly)
			t.advanceTo(ttl)
			assertLost(t, lock)
			assert.ErrorContains(t, lock.cause(), "READONLY")
			t.server.Recover()
			t.expireKey(redisKey)
		},
	},
	{
		name: "W2_lease_survives_an_unanswered_extend",
		description: "An unanswered Extend to a longer TTL times out soon enough for the current " +
			"lease to be renewed.",
		skip: usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock, err := a.TryLock(ctx, key, 900*time.Millisecond)
			require.NoError(t, err)
			t.advanceTo(100 * time.Millisecond)
			a.DeliverLate(resp.Extends) // never delivered
			wait := async(func() error { return lock.Extend(ctx, ttl) })
			t.advanceTo(5 * time.Second)
			assertUnknownOutcome(t, wait())
			assert.NoError(t, lock.cause())
		},
	},
	{
		name: "W4_extend_reports_the_loss",
		description: "Extend, called with the context of its own lost lease, reports the loss " +
			"and not a cancellation.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.expireKey(redisKey)
			t.advanceTo(11 * time.Second)
			assertErrorIsOnly(t, lock.Extend(lock.Context(), ttl), t.ErrExpired)
		},
	},
	{
		name:        "W6_extend_rejects_a_sub_millisecond_ttl",
		description: "Extend rejects a TTL below one millisecond before anything is sent.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			deadline := lock.Until()
			assertSends(t, a, 0, func() {
				for _, ttl := range []time.Duration{0, -time.Second, time.Microsecond} {
					assertOtherError(t, lock.Extend(ctx, ttl))
				}
			})
			assert.Equal(t, deadline, lock.Until())
		},
	},
	{
		name: "W6_script_rejects_a_non_positive_ttl",
		description: "PEXPIRE with a non-positive TTL deletes the key and returns 1, which looks " +
			"like success. The script itself rejects such a TTL.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			var command []any
			a.LoseRequest(func(args []string) bool {
				for _, arg := range args {
					command = append(command, arg)
				}
				return false // only record the command
			}, 1)
			require.NoError(t, lock.Extend(ctx, ttl))

			replay := slices.Clone(command)
			ttlIndex := slices.Index(replay, any("30000"))
			require.Positive(t, ttlIndex, "no TTL in %q", replay)
			for _, invalid := range []int{0, -1} {
				replay[ttlIndex] = invalid
				err := a.Redis().Do(ctx, replay...).Err()
				assert.ErrorContains(t, err, "at least a millisecond")
				assertRedisState(t)
			}
		},
	},
}

// capLease leaves an Extend to limit in flight forever and restores the usual TTL. From then on
// the holder cannot rely on the key for longer than limit after any renewal.
func capLease(t *fixture, c *client, lock *handle, limit time.Duration) {
	c.DeliverLate(resp.Extends)
	assertUnknownOutcome(t, lock.Extend(ctx, limit))
	assert.NoError(t, lock.Extend(ctx, ttl))
}

// leaveAnHour gives the key a TTL of an hour, through an Extend that has failed.
func leaveAnHour(t *fixture, c *client, lock *handle) {
	longer := c.DeliverLate(resp.Extends)
	assertUnknownOutcome(t, lock.Extend(ctx, time.Hour))
	t.advance(time.Millisecond) // a quorum's node stops waiting at the same instant as Extend
	longer.Deliver()
	require.Equal(t, time.Hour, t.server.TTL(redisKey))
}
