package contract

import (
	"context"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
)

// maxWaitCases cover WithMaxWait.
var maxWaitCases = []testCase{
	{
		name: "max_wait_ends_the_wait",
		description: "Lock gives up exactly at the limit, even in the middle of a backoff delay. " +
			"The error does not look like the caller's own deadline.",
		only: virtualTime,
		run: func(t *fixture) {
			lock := t.newClient("A").mustAcquire(key)
			_, err := t.newClient("B").withMaxWait(3*time.Second).Lock(ctx, key, ttl)
			assertErrorIsOnly(t, err, t.ErrNotAcquired)
			assert.Equal(t, 3*time.Second, t.now())

			assert.NoError(t, lock.Unlock(ctx))
			t.newClient("C").mustAcquire(key) // B has left any queue
		},
	},
	{
		name:        "max_wait_makes_a_last_attempt",
		description: "A lock that becomes free just before the limit is acquired.",
		only:        virtualTime,
		run: func(t *fixture) {
			t.setForeignKey(redisKey, noTTL)
			time.AfterFunc(3*time.Second-time.Microsecond, func() { t.expireKey(redisKey) })
			_, err := t.newClient("A").withMaxWait(3*time.Second).Lock(ctx, key, ttl)
			assert.NoError(t, err)
		},
	},
	{
		name:        "max_wait_allows_one_attempt",
		description: "Without any time to wait, there is exactly one attempt, and it may be slow.",
		only:        virtualTime,
		run: func(t *fixture) {
			for _, limit := range []time.Duration{0, -time.Second} {
				a := t.newClient("A").withMaxWait(limit)
				a.delayNext(resp.Acquires, 500*time.Millisecond, func() { a.mustLockAndUnlock(ctx) })

				t.setForeignKey(redisKey, ttl)
				second := a.DeliverLate(nthMatch(resp.Acquires, 2))
				_, err := a.Lock(ctx, key, ttl)
				assertErrorIsOnly(t, err, t.ErrNotAcquired)
				assert.False(t, second.Caught(), "Lock retried")
				t.expireKey(redisKey)
			}
		},
	},
	{
		name:        "max_wait_does_not_limit_the_work",
		description: "Do's function may run for longer than the limit.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A").withMaxWait(time.Second)
			assert.NoError(t, a.Do(ctx, func(ctx context.Context) error {
				time.Sleep(20 * time.Second) // virtual
				return ctx.Err()
			}))
		},
	},
	{
		name: "max_wait_reports_an_outage",
		description: "The limit also ends the retries during an outage, which is not reported as " +
			"a busy lock although the lock was busy before.",
		only: virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A").withMaxWait(2 * time.Second)
			t.setForeignKey(redisKey, noTTL)
			time.AfterFunc(time.Second, func() { t.server.FailCommands(replyLoading) })
			_, err := a.Lock(ctx, key, ttl)
			assertRedisError(t, err, replyLoading)
			assert.Less(t, t.now(), 5*time.Second, "the limit plus one attempt")
			t.server.Recover()
		},
	},
}

func (c *client) withMaxWait(d time.Duration) *client {
	return c.withOptions(locks.Options{MaxWait: &d})
}
