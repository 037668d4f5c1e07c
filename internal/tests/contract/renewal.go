package contract

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// renewalCases cover when the watchdog renews a lease, and how it retries.
var renewalCases = []testCase{
	{
		name:        "renews_every_third_of_the_ttl",
		description: "The watchdog renews every third of the TTL. Extend restarts the interval.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.advanceTo(25 * time.Second)
			assert.NoError(t, lock.Extend(ctx, ttl))
			t.advanceTo(50 * time.Second)
			assert.Equal(t, "[10s 20s 25s 35s 45s]", fmt.Sprint(t.renewalTimes()))
		},
	},
	{
		name:        "ttl_is_per_acquisition",
		description: "Renewals use the TTL of their own acquisition, not that of an earlier one.",
		run: func(t *fixture) {
			a := t.newClient("A").withOptions(locks.Options{RequestTimeout: 250 * time.Millisecond})
			lock, err := a.TryLock(ctx, key, time.Hour)
			require.NoError(t, err)
			assert.NoError(t, lock.Unlock(ctx))

			_, err = a.TryLock(ctx, key, time.Second)
			require.NoError(t, err)
			for range 10 {
				assert.LessOrEqual(t, t.server.TTL(redisKey), time.Second)
				assertRedisState(t)
				t.advance(100 * time.Millisecond)
			}
		},
	},
	{
		name: "impossible_timing_is_rejected",
		description: "Options that do not fit the TTL are rejected before anything is sent, with " +
			"an error that explains why.",
		run: func(t *fixture) {
			a := t.newClient("A")
			invalid := []locks.Options{
				{RenewEvery: ttl},
				{RenewEvery: -time.Second},
				{RenewEvery: math.MaxInt64}, // overflows when the timeout is added
				// This leaves no room for the drift margin.
				{RenewEvery: 20 * time.Second, RequestTimeout: 9900 * time.Millisecond},
				{RequestTimeout: 25 * time.Second},
				{RequestTimeout: math.MaxInt64},
				{MaxHold: time.Second},
				{MaxHold: -time.Second},
			}
			assertSends(t, a, 0, func() {
				for _, options := range invalid {
					_, err := a.withOptions(options).TryLock(ctx, key, ttl)
					assert.ErrorContains(t, err, "a TTL of 30s", "%+v", options)
				}
				_, err := a.TryLock(ctx, key, time.Millisecond)
				assert.ErrorContains(t, err, "too short to renew")
			})
		},
	},
	{
		name: "A2_rollback_follows_a_delayed_acquire",
		description: "An acquire that timed out is rolled back once it has completed, so that " +
			"the rollback cannot overtake it.",
		run: func(t *fixture) {
			a := t.newClient("A")
			acquire := a.DeliverLate(resp.Acquires)
			_, err := a.TryLock(ctx, key, ttl)
			assert.ErrorContains(t, err, "no reply within 1s")
			t.advanceTo(2 * time.Second)
			acquire.Deliver()
			t.advanceTo(3 * time.Second)
			assert.Zero(t, t.server.TTL(redisKey), "the key was left behind")
		},
	},
	{
		name: "A2_queued_rollbacks_occupy_one_connection",
		description: "While Redis hangs, the rollbacks that are still being retried send one " +
			"command at a time, so that they do not exhaust the pool.",
		run: func(t *fixture) {
			a := t.newClient("A", poolSize(100))
			inFlight := a.countInFlight()
			t.server.Hang()
			for range 10 {
				go a.TryLock(ctx, key, ttl)
				t.advance(100 * time.Millisecond)
			}
			for t.advanceTo(20 * time.Second); t.now() < time.Minute; t.advance(time.Second) {
				require.LessOrEqual(t, inFlight.Load(), int32(1), "at %v", t.now())
			}
		},
	},
	{
		name:        "W2_lease_survives_a_short_partition",
		description: "A network partition that is shorter than the lease does not lose the lock.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.advanceTo(15 * time.Second)
			a.Partition()
			t.advanceTo(35 * time.Second)
			a.Heal()
			t.advanceTo(time.Minute)
			assert.NoError(t, lock.cause())
		},
	},
	{
		name: "W2_partition_may_heal_just_before_the_deadline",
		description: "With default options, a partition that heals two seconds before the " +
			"deadline is survived, wherever the retry schedule is at that moment.",
		run: func(t *fixture) {
			a := t.newClient("A")
			for i := range 10 {
				lock := a.mustAcquire(key)
				t.advance(11 * time.Second)
				a.Partition()
				remaining := 2*time.Second + time.Duration(i)*100*time.Millisecond
				time.Sleep(lock.remaining() - remaining) // virtual
				a.Heal()
				t.advance(30 * time.Second)
				assertRedisState(t)
				assert.NoError(t, lock.Unlock(ctx))
			}
		},
	},
	{
		name:        "W2_rejected_renewal_is_not_a_loss",
		description: "Error replies to renewals do not lose the lock while the lease lasts.",
		run: func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			for _, reply := range t.errorReplies() {
				t.advance(9 * time.Second)
				t.server.FailCommands(reply)
				t.advance(16 * time.Second)
				assertRedisState(t)
				t.server.Recover()
				t.advance(35 * time.Second)
				assertRedisState(t)
			}
		},
	},
	{
		name: "W2_retries_speed_up_towards_the_deadline",
		description: "Failed renewals are retried sparingly, to spare a struggling server, but " +
			"more often as the deadline approaches.",
		run: func(t *fixture) {
			t.newClient("A").mustAcquire(key)
			t.outageBetween(11*time.Second, 38*time.Second)
			t.advanceTo(time.Minute)
			tries := t.world.History().Times("extend", replyLoading)
			assert.LessOrEqual(t, len(tries), 10, "%v", tries)
			for i := 2; i < len(tries); i++ {
				assert.LessOrEqual(t, tries[i]-tries[i-1], tries[i-1]-tries[i-2], "%v", tries)
			}
		},
	},
	{
		name:        "W2_retries_are_bounded",
		description: "Even just before the deadline, there is a delay between retries.",
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			t.advanceTo(11 * time.Second)
			t.server.FailCommands(replyLoading)
			<-lock.Context().Done()
			assertLost(t, lock)
			t.server.Recover()
			tries := t.world.History().Times("extend", replyLoading)
			assert.LessOrEqual(t, len(tries), 25, "%v", tries)
		},
	},
	{
		name:        "W2_failed_renewal_does_not_delay_the_next",
		description: "A retry comes no later than the next regular renewal would have.",
		run: func(t *fixture) {
			t.newClient("A").withOptions(locks.Options{RenewEvery: time.Second}).mustAcquire(key)
			t.outageBetween(900*time.Millisecond, 1100*time.Millisecond)
			t.advanceTo(2500 * time.Millisecond)
			assert.Equal(t, "[2s]", fmt.Sprint(t.renewalTimes()))
		},
	},
	{
		name: "W2_retries_continue_until_the_deadline",
		description: "The lease survives an outage that ends just before the deadline, and lost " +
			"renewals when little time is left.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			t.outageBetween(11*time.Second, 39200*time.Millisecond) // the deadline is 39.698s
			t.advanceTo(time.Minute)
			assert.NoError(t, lock.Unlock(ctx))

			lock, err := a.TryLock(ctx, key, time.Hour)
			require.NoError(t, err)
			t.outageBetween(160*time.Second, 3621*time.Second) // the deadline is 3624s
			t.advanceTo(3630 * time.Second)
			assert.NoError(t, lock.Unlock(ctx))

			a = a.withOptions(locks.Options{RenewEvery: 8500 * time.Millisecond})
			lock, err = a.TryLock(ctx, key, 10*time.Second)
			require.NoError(t, err)
			a.LoseRequest(resp.Extends, sendsPerCommand)
			t.advance(time.Minute)
			assert.NoError(t, lock.cause())
		},
	},
	{
		name: "W2_interval_counts_from_the_request",
		description: "Like the lease itself, the renewal interval counts from when the last " +
			"command was sent, not from its reply.",
		run: func(t *fixture) {
			a := t.newClient("A").withOptions(locks.Options{
				RenewEvery:     20 * time.Second,
				RequestTimeout: 9 * time.Second,
			})
			a.addLatency(5 * time.Second)
			lock := a.mustAcquire(key)
			t.advanceTo(2 * time.Minute)
			assert.NoError(t, lock.cause())
		},
	},
	{
		name: "W2_lease_survives_slow_replies",
		description: "Every reply takes longer than the request timeout. No caller is waiting " +
			"for a renewal, so the watchdog waits for them.",
		run: func(t *fixture) {
			for _, renewEvery := range []time.Duration{0, time.Second} {
				a := t.newClient("A").withOptions(locks.Options{RenewEvery: renewEvery})
				lock, err := a.TryLock(ctx, key, 15*time.Second)
				require.NoError(t, err)
				a.addHook(sim.DelayReplies(resp.Any, 1500*time.Millisecond))
				t.advance(2 * time.Minute)
				assert.NoError(t, lock.cause())
				assert.NoError(t, lock.Unlock(ctx))
			}
		},
	},
	{
		name: "W2_dead_connection_is_retried_early",
		description: "A renewal that gets no reply is repeated while most of the remaining lease " +
			"is left, however long the client's ReadTimeout.",
		run: func(t *fixture) {
			a := t.newClient("A", contextTimeouts, func(o *redis.Options) {
				o.ReadTimeout = time.Minute
			})
			a.mustAcquire(key)
			a.DeliverLate(resp.Extends) // never delivered
			t.advanceTo(17 * time.Second)
			// Sent at 10 s, it times out after a third of 19.698 s, and is retried 10 ms later.
			assert.Equal(t, "[16.576s]", fmt.Sprint(t.renewalTimes()))
		},
	},
	{
		name: "W2_frequent_renewals_skip_dead_connections_quickly",
		description: "With a short interval, a renewal without a reply costs only that interval " +
			"and the request timeout, however many have failed before.",
		skip: usesQuorum,
		run: func(t *fixture) {
			a := t.newClient("A", contextTimeouts).withOptions(locks.Options{RenewEvery: time.Second})
			lock := a.mustAcquire(key)
			for range 10 {
				a.DeliverLate(resp.Extends) // never delivered
			}
			t.advanceTo(22 * time.Second)
			assert.Len(t, t.renewalTimes(), 1)
			assert.NoError(t, lock.cause())
		},
	},
	{
		name: "W2_slow_renewals_are_spaced_out",
		description: "If a renewal takes longer than the interval, the next one waits for a full " +
			"interval.",
		run: func(t *fixture) {
			a := t.newClient("A").withOptions(locks.Options{
				RenewEvery:     time.Second,
				RequestTimeout: 5 * time.Second,
			})
			a.mustAcquire(key)
			a.addLatency(1900 * time.Millisecond)
			t.advanceTo(8 * time.Second)
			assert.Equal(t, "[2.9s 5.8s]", fmt.Sprint(t.renewalTimes()))
		},
	},
	{
		name: "W7_acquire_context_does_not_bound_the_lease",
		description: "The context passed to Lock bounds only the wait. The lease outlives it and " +
			"keeps its values.",
		run: func(t *fixture) {
			ctx, cancel := context.WithTimeout(withTenant(ctx, "acme"), time.Second)
			lock, err := t.newClient("A").Lock(ctx, key, ttl)
			cancel()
			require.NoError(t, err)
			t.advanceTo(2 * time.Minute)
			assert.NoError(t, lock.cause())
			assert.Equal(t, "acme", tenantOf(lock.Context()))
		},
	},
	{
		name: "long_lived_context_leaks_nothing",
		description: "No call leaves anything registered with a context that is never cancelled. " +
			"A leak would leave a goroutine behind, which fails the test.",
		run: func(t *fixture) {
			a := t.newClient("A")
			ctx := customContext{ctx, make(chan struct{})}
			lock, err := a.Lock(ctx, key, ttl)
			require.NoError(t, err)
			assert.NoError(t, lock.Extend(ctx, ttl))
			t.advanceTo(time.Minute)
			assert.NoError(t, lock.Unlock(ctx))
			assert.NoError(t, a.Do(ctx, func(context.Context) error { return nil }))
		},
	},
}

// customContext has its own Done channel, so package context needs a goroutine for each context
// derived from it, until that context is cancelled.
type customContext struct {
	context.Context
	done chan struct{}
}

func (c customContext) Done() <-chan struct{} { return c.done }
