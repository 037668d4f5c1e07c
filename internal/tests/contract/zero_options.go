package contract

import (
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
)

// zeroOptionCases cover a program that fills the options from a config struct, and so passes zero
// for every unset field.
var zeroOptionCases = []testCase{
	{
		name:        "empty_holder_adds_nothing_to_the_token",
		description: "With an empty holder name, the token is only its random part.",
		run: func(t *fixture) {
			lock := t.newClient("A").withZeroOptions().mustAcquire(key)
			assert.Regexp(t, "^[0-9a-f]{32}$", tokenOf(t, lock.raw))
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name:        "zero_patience_fails_after_one_attempt",
		description: "WithPatience(0) does not select the default of five seconds.",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A").withZeroOptions()
			a.mustLockAndUnlock(ctx)

			t.server.Crash()
			start := time.Now()
			_, err := a.Lock(t.timeout(time.Minute), key, ttl)
			require.Error(t, err)
			assert.Less(t, time.Since(start), 4*time.Second)
		},
	},
	{
		name:        "zero_renew_every_is_the_default",
		description: "With WithRenewEvery(0), the lock is renewed after a third of its TTL.",
		since:       "04",
		only:        virtualTime,
		run: func(t *fixture) {
			lock := t.newClient("A").withZeroOptions().mustAcquire(key)
			time.Sleep(ttl/3 + time.Second)
			assert.Equal(t, ttl-time.Second, t.server.TTL(redisKey))
			time.Sleep(10 * ttl)
			assert.NoError(t, lock.cause())
			assert.NoError(t, lock.Unlock(ctx))
		},
	},
	{
		name:        "zero_request_timeout_is_the_default",
		description: "WithRequestTimeout(0) does not disable the timeout.",
		since:       "04",
		only:        virtualTime,
		run: func(t *fixture) {
			a := t.newClient("A").withZeroOptions()
			a.mustLockAndUnlock(ctx)

			t.server.Hang()
			defer t.server.Resume()
			start := time.Now()
			_, err := a.TryLock(ctx, key, ttl)
			require.Error(t, err)
			assert.Less(t, time.Since(start), 2*time.Second)
		},
	},
}

// withZeroOptions is like withOptions, but the fixture adds no request timeout of its own.
func (c *client) withZeroOptions() *client {
	locker := c.t.New(locks.Options{PassZeros: true}, c.Redis())
	return &client{link: c.link, t: c.t, locker: locker}
}
