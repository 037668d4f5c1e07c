package contract

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// dialErrors are the results of a wrong port and a wrong host name.
var dialErrors = []error{syscall.ECONNREFUSED, &net.DNSError{Err: "no such host"}}

// outageCases cover retryable errors and connection problems.
var outageCases = []testCase{
	{
		name:        "C1_retryable_errors_are_retried",
		description: "Acquire and release survive 300 ms of any retryable error from Redis.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, reply := range []string{
				replyLoading,
				replyReadOnly,
				replyBusy,
				"CLUSTERDOWN The cluster is down",
				"TRYAGAIN Multiple keys request during rehashing of slot",
				"MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
				"NOREPLICAS Not enough good replicas to write.",
				"ERR max number of clients reached",
			} {
				assertSurvives(t, a.retryingMethods(), func() {
					t.server.FailCommands(reply)
					time.AfterFunc(300*time.Millisecond, t.server.Recover)
				})
			}
		},
	},
	{
		name: "C1_patience_is_configurable",
		description: "Redis takes 20 seconds to load its data. Lock gives up sooner, unless " +
			"WithPatience allows more.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			t.server.FailCommands(replyLoading)
			time.AfterFunc(20*time.Second, t.server.Recover)
			_, err := a.Lock(ctx, key, ttl)
			assertRedisError(t, err, replyLoading)
			_, err = a.withOptions(locks.Options{Patience: time.Minute}).Lock(ctx, key, ttl)
			assert.NoError(t, err)
		},
	},
	{
		name: "C1_slow_script_and_client_limit_are_survived",
		description: "Acquire and release survive a real BUSY state and a reached maxclients " +
			"limit.",
		only: realRedis,
		run: func(t *fixture) {
			admin := t.realServer().admin
			admin.ConfigSet(ctx, "lua-time-limit", "10")
			defer admin.ConfigSet(ctx, "lua-time-limit", "5000")
			assertSurvives(t, t.newClient("A").retryingMethods(), func() {
				go admin.Eval(ctx, "while true do end", nil)
				eventually(func() bool {
					return redis.HasErrorPrefix(admin.Get(ctx, "any").Err(), "BUSY")
				})
				time.AfterFunc(200*time.Millisecond, func() { admin.ScriptKill(ctx) })
			})

			limit := admin.ConfigGet(ctx, "maxclients").Val()["maxclients"]
			restoreLimit := func() { admin.ConfigSet(ctx, "maxclients", limit) }
			defer restoreLimit()
			admin.ConfigResetStat(ctx)
			b := t.newClient("B")
			assertSurvives(t, b.retryingMethods(), func() {
				admin.ConfigSet(ctx, "maxclients", "1")
				b.Partition() // forces a new connection, because the limit spares open ones
				b.Heal()
				time.AfterFunc(200*time.Millisecond, restoreLimit)
			})
			assert.Regexp(t, "rejected_connections:[1-9]", admin.Info(ctx, "stats").Val())
		},
	},
	{
		name: "C3_dead_pooled_connections_are_skipped",
		description: "Acquire and release succeed although every pooled connection is dead and " +
			"go-redis cannot detect it.",
		run: func(t *fixture) {
			const size = 100 // the default on a machine with ten processors
			a := t.newClient("A", poolSize(size), noHealthCheck)
			assertSurvives(t, []acquireFunc{a.Lock, a.TryLock}, func() { a.breakPool(size) })
		},
	},
	{
		name: "C3_connections_closed_by_keepalive_are_skipped",
		description: "TryLock, Unlock and the next renewal succeed although every pooled " +
			"connection fails with ETIMEDOUT.",
		only: virtualTime,
		run: func(t *fixture) {
			const size = 80
			a := t.newClient("A", poolSize(size), keepaliveErrors)
			assertSurvives(t, []acquireFunc{a.TryLock}, func() { a.breakPool(size) })

			if t.Number() >= "04" {
				a.mustAcquire(key)
				a.breakPool(size)
				t.advance(ttl/3 + time.Second)
				assert.Greater(t, t.server.TTL(redisKey), 2*ttl/3, "the first renewal failed")
			}
		},
	},
	{
		name: "C4_lock_waits_for_a_pooled_connection",
		description: "Another command occupies the only connection for longer than WithPatience " +
			"allows. Redis is healthy, so Lock keeps waiting.",
		only: virtualTime,
		run: func(t *fixture) {
			assertWaitsForPool(t, 3*time.Second)
		},
	},
	{
		name:        "C4_lock_outlasts_the_pool_timeout",
		description: "Lock also keeps waiting if PoolTimeout is shorter than the request timeout.",
		only:        virtualTime,
		run: func(t *fixture) {
			assertWaitsForPool(t, 500*time.Millisecond)
		},
	},
	{
		name: "C9_errors_name_the_cause",
		description: "The error for a misconfigured client names the last cause that go-redis " +
			"returned, or else the timeout. If nothing can have been executed, it does not warn " +
			"of an orphaned key.",
		only: realRedis,
		run: func(t *fixture) {
			admin := t.realServer().admin
			admin.Do(ctx, "ACL", "SETUSER", "visitor", "on", ">right", "~*", "+get")
			defer admin.Do(ctx, "ACL", "DELUSER", "visitor")

			var wg sync.WaitGroup
			check := func(cause string, mayWarn bool, opts ...redisOption) {
				// After PoolSize failed dials, go-redis would keep dialling in the background.
				b := t.newColdClient("B", append(opts, poolSize(1000))...)
				for _, acquire := range []acquireFunc{b.TryLock, b.Lock} {
					wg.Go(func() {
						_, err := acquire(t.timeout(3*time.Second), key, ttl)
						assert.Regexp(t, cause, err)
						if !mayWarn {
							assert.NotRegexp(t, orphanWarning, err)
						}
					})
				}
			}
			const mayWarn, mustNotWarn = true, false
			check("WRONGPASS", mustNotWarn, credentials("visitor", "wrong"))
			check("NOPERM", mustNotWarn, credentials("visitor", "right"))
			for _, err := range dialErrors {
				check(err.Error(), mayWarn, dialError(err))
			}
			if t.Number() >= "04" {
				const cause = "no reply|deadline exceeded|does not look like a TLS handshake"
				check(cause, mayWarn, tlsTo(t.realServer().Addr()))
			}
			wg.Wait()
		},
	},
	{
		name:        "C9_dial_error_is_named",
		description: "A dial error proves that nothing was sent, so there is no orphan warning.",
		only:        virtualTime, // In real time, the timeout can interrupt a dial.
		run: func(t *fixture) {
			for _, cause := range dialErrors {
				a := t.newColdClient("A", dialError(cause), noRedial)
				for _, acquire := range []acquireFunc{a.TryLock, a.Lock} {
					_, err := acquire(ctx, key, ttl)
					assert.ErrorContains(t, err, cause.Error())
					assert.NotRegexp(t, orphanWarning, err)
				}
			}
		},
	},
	{
		name: "C9_bad_certificate_is_named",
		description: "A certificate that the client does not trust is a permanent error, and " +
			"proves that nothing was sent.",
		only: virtualTime,
		run: func(t *fixture) {
			bad := &tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}}
			a := t.newColdClient("A", func(o *redis.Options) {
				o.Dialer = func(context.Context, string, string) (net.Conn, error) {
					return nil, bad
				}
			})
			_, err := a.Lock(ctx, key, ttl)
			assert.ErrorIs(t, err, bad)
			assert.NotRegexp(t, orphanWarning, err)
			assert.Less(t, t.now(), time.Second)
		},
	},
	{
		name: "C9_timeout_keeps_the_earlier_cause",
		description: "If the request times out during a resend, the error also names what the " +
			"previous send failed with, such as a TLS alert.",
		only: virtualTime,
		skip: usesQuorum, // The attempt ends while its nodes are still resending.
		run: func(t *fixture) {
			a := t.newClient("A")
			a.addHook(func(context.Context, redis.Cmder, redis.ProcessHook) error {
				time.Sleep(700 * time.Millisecond) // virtual
				return errInjected
			})
			_, err := a.TryLock(ctx, key, ttl)
			assert.ErrorIs(t, err, errInjected)
		},
	},
	{
		name: "C9_timeout_keeps_the_last_error_reply",
		description: "Redis rejects a release for two reasons in turn, and then hangs. The error " +
			"names the later reason, and says that the last send may have been executed.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A", contextTimeouts)
			lock := a.withBackoff(100*time.Millisecond, 100*time.Millisecond).mustAcquire(key)
			t.server.FailCommands(replyLoading)
			time.AfterFunc(500*time.Millisecond, func() { t.server.FailCommands(replyBusy) })
			time.AfterFunc(time.Second, t.server.Hang)
			err := lock.Unlock(ctx)
			assertRedisError(t, err, replyBusy)
			assert.ErrorContains(t, err, "outcome unknown")
			t.server.Recover()
			t.server.Resume()
		},
	},
	{
		name: "C11_proxy_error_is_retried",
		description: "A proxy reports a failure although Redis has executed the command. Lock's " +
			"retry acquires the lock, and the release's is unconfirmed, not a loss.",
		run: func(t *fixture) {
			a := t.newClient("A")
			a.replaceNextReply(resp.Acquires, replyUpstreamFailure)
			lock, err := a.Lock(t.timeout(5*time.Second), key, ttl)
			require.NoError(t, err)
			a.replaceNextReply(resp.Releases, replyUpstreamFailure)
			assertUnconfirmed(t, lock)
		},
	},
	{
		name:        "C11_proxy_outage_is_survived",
		description: "Lock and Unlock survive 300 ms of a proxy's errors, and a held lock 15 s.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			failFor := func(d time.Duration) {
				t.server.FailCommands(replyNoUpstream)
				time.AfterFunc(d, t.server.Recover)
			}
			assertSurvives(t, []acquireFunc{a.Lock}, func() { failFor(300 * time.Millisecond) })

			a.mustAcquire(key)
			failFor(15 * time.Second)
			t.advance(20 * time.Second)
		},
	},
	{
		name: "C11_proxy_error_is_rolled_back",
		description: "One error from a proxy ends a TryLock. It warns that the acquire may have " +
			"run, and its key is removed.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A")
			a.replaceNextReply(resp.Acquires, replyUpstreamFailure)
			_, err := a.TryLock(ctx, key, ttl)
			assertRedisError(t, err, replyUpstreamFailure)
			assert.Regexp(t, orphanWarning, err)
		},
	},
	{
		name: "C1_patience_counts_from_the_first_failure",
		description: "Time spent backing off from a busy lock does not use up WithPatience, so a " +
			"single BUSY reply after a long delay does not stop the wait.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A").withBackoff(20*time.Second, 20*time.Second)
			t.setForeignKey(redisKey, noTTL)
			var injected atomic.Bool
			a.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				if t.now() > 6*time.Second && injected.CompareAndSwap(false, true) {
					cmd.SetErr(sim.ErrorReply(replyBusy))
					return cmd.Err()
				}
				return next(ctx, cmd)
			})
			_, err := a.Lock(t.timeout(2*time.Minute), key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired, context.DeadlineExceeded)
			assert.True(t, injected.Load())
		},
	},
}

// assertSurvives checks that each method, and Unlock, succeeds when called right after
// startOutage. The outage must end by itself.
func assertSurvives(t *fixture, methods []acquireFunc, startOutage func()) {
	for _, acquire := range methods {
		startOutage()
		lock, err := acquire(ctx, key, ttl)
		require.NoError(t, err)
		startOutage()
		assert.NoError(t, lock.Unlock(ctx))
		assertRedisState(t)
	}
}

// breakPool fills the client's pool with idle connections, and then breaks them.
func (c *client) breakPool(size int) {
	c.t.server.Hang()
	var wg sync.WaitGroup
	for range size {
		wg.Go(func() { c.Redis().Get(ctx, "any") })
	}
	eventually(func() bool { return int(c.Redis().PoolStats().TotalConns) >= size })
	c.t.server.Resume()
	wg.Wait()
	c.Partition()
	c.Heal()
}

// retryingMethods returns the acquire methods that retry after a retryable error. A quorum lock's
// TryLock does not: it counts the error as a missing vote.
func (c *client) retryingMethods() []acquireFunc {
	if usesQuorum(c.t.Chapter) {
		return []acquireFunc{c.Lock}
	}
	return []acquireFunc{c.Lock, c.TryLock}
}

// assertWaitsForPool checks that Lock succeeds after another command has occupied the client's
// only connection for eight seconds.
func assertWaitsForPool(t *fixture, poolTimeout time.Duration) {
	a := t.newClient("A", poolSize(1), func(o *redis.Options) {
		o.ReadTimeout = time.Minute
		o.PoolTimeout = poolTimeout
	})
	slowGet := a.DeliverLate(resp.Named("GET"))
	var wg sync.WaitGroup
	wg.Go(func() { a.Redis().Get(ctx, "any") })
	eventually(slowGet.Caught)

	wg.Go(func() { a.mustLockAndUnlock(t.timeout(20 * time.Second)) })
	t.advanceTo(8 * time.Second)
	slowGet.Deliver()
	wg.Wait()
}
