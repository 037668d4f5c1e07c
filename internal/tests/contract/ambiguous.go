package contract

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// A cluster's redirects.
const (
	replyAsk   = "ASK 3999 127.0.0.1:6381"
	replyMoved = "MOVED 3999 127.0.0.1:6381"
)

// disguisedProxyReplies are a proxy's own failures, worded like errors of Redis.
var disguisedProxyReplies = []string{
	"ERR backend connection reset", "TIMEOUT no reply from the backend",
}

// ambiguousReplies look like refusals, but can follow a command that Redis has executed. In a
// batch, go-redis follows a redirect, but still returns it as the error if the new connection
// breaks. TestBatchKeepsAnOldRedirect in internal/tests/realservers shows that.
var ambiguousReplies = append([]string{replyAsk, replyMoved}, disguisedProxyReplies...)

// ambiguousCases cover the error replies that do not prove that a command was rejected.
var ambiguousCases = []testCase{
	{
		name:        "ambiguous_acquire_is_rolled_back",
		description: "An acquire that gets an ambiguous error may have run, so its key is removed.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, reply := range ambiguousReplies {
				for _, acquire := range []acquireFunc{a.TryLock, a.Lock} {
					a.replaceNextReply(resp.Acquires, reply)
					_, err := acquire(ctx, key, ttl)
					assertRedisError(t, err, reply)
					assert.Regexp(t, orphanWarning, err)
					t.advance(time.Second)
					assert.Empty(t, t.server.Value(redisKey), "the key was left behind")
				}
			}
		},
	},
	{
		name: "ambiguous_release_is_not_a_loss",
		description: "A release that gets an ambiguous error may have run, so a second Unlock " +
			"that finds no key is unconfirmed.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, reply := range ambiguousReplies {
				lock := a.mustAcquire(key)
				a.replaceNextReply(resp.Releases, reply)
				assertRedisError(t, lock.Unlock(ctx), reply)
				assertUnconfirmed(t, lock)
			}
		},
	},
	{
		name: "brief_ambiguous_error_does_not_keep_the_key",
		description: "For a moment, a proxy fails every release with an ambiguous error. Neither " +
			"Unlock nor the rollback of an acquire leaves the key behind.",
		only: virtualTime,
		run: func(t *fixture) {
			for _, reply := range disguisedProxyReplies {
				for _, outage := range []time.Duration{2 * time.Millisecond, time.Second} {
					a := t.newClient("A")
					lock := a.mustAcquire(key)
					a.rejectFor(outage, resp.Releases, reply)
					assertRedisError(t, lock.Unlock(ctx), reply)
					t.advance(3 * time.Second)
					require.Zero(t, t.server.TTL(redisKey), "Unlock left the key behind")

					a.rejectFor(outage, resp.Releases, reply)
					a.replaceNextReply(resp.Acquires, reply)
					_, err := a.TryLock(ctx, key, ttl)
					assertRedisError(t, err, reply)
					t.advance(3 * time.Second)
					require.Zero(t, t.server.TTL(redisKey), "the rollback left the key behind")
				}
			}
		},
	},
	{
		name: "lasting_ambiguous_error_does_not_delay_other_releases",
		description: "The releases of five locks keep failing with an ambiguous error, as on a dead " +
			"shard. Their retries end soon, so another lock's retry gets its turn.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			healthy := a.mustAcquire(key)
			onDeadShard := func(args []string) bool {
				return resp.Releases(args) && !slices.Contains(args, redisKey)
			}
			a.rejectFor(time.Hour, onDeadShard, disguisedProxyReplies[0])
			for i := range 5 {
				assert.Error(t, a.mustAcquire(fmt.Sprint(deadShard, i)).Unlock(ctx))
				t.expect(fmt.Sprint(keyPrefix, deadShard, i), anyValue)
			}
			t.advance(100 * time.Millisecond)
			a.rejectFor(2*time.Millisecond, resp.Releases, disguisedProxyReplies[0])
			assert.Error(t, healthy.Unlock(ctx))

			t.advanceTo(3 * time.Second)
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
			retries := 0
			a.beforeCommand(func(context.Context) { retries++ })
			t.advance(time.Minute)
			assert.Zero(t, retries, "retries after three seconds")
		},
	},
	{
		name: "slow_ambiguous_errors_do_not_delay_a_release_after_an_outage",
		description: "A proxy takes a second to fail each release for a dead shard. Those retries " +
			"have their own queue, so a release that met a brief outage does not wait for them.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			healthy := a.mustAcquire(key)
			a.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				if args := sim.Args(cmd); resp.Releases(args) && !slices.Contains(args, redisKey) {
					time.Sleep(time.Second)
					return sim.ErrorReply(disguisedProxyReplies[0])
				}
				return next(ctx, cmd)
			})
			for i := range 10 {
				go a.mustAcquire(fmt.Sprint(deadShard, i)).Unlock(ctx)
				t.expect(fmt.Sprint(keyPrefix, deadShard, i), anyValue)
			}
			isHealthy := func(args []string) bool { return slices.Contains(args, redisKey) }
			a.rejectFor(2100*time.Millisecond, isHealthy, replyLoading)
			assertRedisError(t, healthy.Unlock(ctx), replyLoading)

			t.advanceTo(3 * time.Second)
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
			t.advance(time.Minute)
		},
	},
	{
		name:        "ambiguous_error_after_an_outage_does_not_keep_the_key",
		description: "A release is retried through an outage, which ends with an ambiguous error.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			a.rejectFor(5*time.Second, resp.Releases, replyLoading)
			a.rejectFor(6*time.Second, resp.Releases, disguisedProxyReplies[0])
			assertRedisError(t, lock.Unlock(ctx), replyLoading)
			t.advanceTo(7 * time.Second)
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
		},
	},
	{
		name: "ambiguous_extend_caps_the_deadline",
		description: "An Extend to a shorter TTL gets an ambiguous error, and arrives after a " +
			"later one to a longer TTL. The deadline allows for that.",
		since: "04",
		only:  virtualTime,
		run: func(t *fixture) {
			for _, reply := range ambiguousReplies {
				a := t.newClient("A")
				lock := a.mustAcquire(key)
				shorter := a.DeliverLate(resp.Extends)
				a.replaceNextReply(resp.Extends, reply)
				wait := async(func() error { return lock.Extend(ctx, 5*time.Second) })
				t.advance(200 * time.Millisecond)
				a.Partition()
				a.Heal()
				assertRedisError(t, wait(), reply)
				assert.NoError(t, lock.Extend(ctx, time.Hour))

				shorter.Deliver()
				assert.Equal(t, 5*time.Second, t.server.TTL(redisKey))
				assertRedisState(t)
				t.advance(time.Minute)
				assert.NoError(t, lock.Unlock(ctx))
			}
		},
	},
	{
		name: "ambiguous_renewal_does_not_undo_an_extend",
		description: "The watchdog's renewal gets an ambiguous error, and arrives after an Extend " +
			"to a longer TTL, which still counts in full.",
		since: "04",
		only:  virtualTime,
		run: func(t *fixture) {
			for _, reply := range ambiguousReplies {
				a := t.newClient("A")
				lock := a.mustAcquire(key)
				renewal := a.DeliverLate(resp.Extends)
				a.replaceNextReply(resp.Extends, reply)
				t.advance(ttl/3 + 200*time.Millisecond)
				a.Partition()
				a.Heal()
				assert.NoError(t, lock.Extend(ctx, time.Hour))

				renewal.Deliver()
				assert.Equal(t, time.Hour, t.server.TTL(redisKey))
				assert.Greater(t, lock.remaining(), 59*time.Minute)
				t.advance(2 * ttl)
				assertRedisState(t)
				assert.NoError(t, lock.Unlock(ctx))
			}
		},
	},
	{
		name: "refusal_is_a_known_outcome",
		description: "Redis's own refusals prove that a command had no effect. An acquire needs " +
			"no rollback, and an Extend does not cap a later one.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, reply := range []string{replyPermanent, replyOOM} {
				t.server.FailCommands(reply)
				assertSends(t, a, 1, func() {
					_, err := a.TryLock(ctx, key, ttl)
					assertRedisError(t, err, reply)
					assert.NotContains(t, err.Error(), "unknown")
					t.advance(time.Minute)
				})
				t.server.Recover()

				lock := a.mustAcquire(key)
				if lock.Lease != nil {
					t.server.FailCommands(reply)
					assertRedisError(t, lock.Extend(ctx, 5*time.Second), reply)
					t.server.Recover()
					assert.NoError(t, lock.Extend(ctx, time.Hour))
					assert.Greater(t, time.Until(lock.Until()), 59*time.Minute)
				}
				assert.NoError(t, lock.Unlock(ctx))
			}
		},
	},
	{
		name: "standalone_client_of_a_cluster_fails_at_once",
		description: "A standalone client cannot follow a redirect. TryLock and Lock name it at " +
			"once, and retry neither the acquire nor its rollback.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			t.server.FailCommands(replyMoved)
			for _, acquire := range []acquireFunc{a.TryLock, a.Lock} {
				start := time.Now()
				_, err := acquire(ctx, key, ttl)
				assertWithin(t, start, 0)
				assertRedisError(t, err, replyMoved)
				t.advance(time.Minute)
			}
			want := []string{"acquire", "release", "acquire", "release"}
			if t.HasQueue {
				want = append(want, "release") // Lock also leaves the queue.
			}
			assert.Equal(t, want, a.Requests())
		},
	},
}
