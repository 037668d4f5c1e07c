package contract

import (
	"context"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
)

// inputCases cover invalid and unusual arguments.
var inputCases = []testCase{
	{
		name:        "empty_key_is_rejected",
		description: "An empty key is rejected before anything is sent.",
		run: func(t *fixture) {
			a := t.newClient("A")
			assertSends(t, a, 0, func() { assertAcquireFails(t, a, "", ttl) })
		},
	},
	{
		name: "nil_client_is_an_error",
		description: "A nil client, including a typed nil pointer, causes an error and not a " +
			"panic.",
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, rdb := range []redis.UniversalClient{
				nil, (*redis.Client)(nil), (*redis.ClusterClient)(nil), (*redis.Ring)(nil),
			} {
				a.locker = t.newLocker(rdb, locks.Options{})
				assertAcquireFails(t, a, key, ttl)
			}
		},
	},
	{
		name: "wrapped_client_works",
		description: "The client may be the caller's own wrapper type, which need not be a " +
			"pointer.",
		run: func(t *fixture) {
			a := t.newClient("A")
			a.locker = t.newLocker(struct{ redis.UniversalClient }{a.Redis()}, locks.Options{})
			assert.NoError(t, a.mustAcquire(key).Unlock(ctx))
		},
	},
	{
		name:        "nil_locker_is_an_error",
		description: "A nil Locker returns an error and does not panic.",
		run: func(t *fixture) {
			a := t.newClient("A")
			a.locker = t.NilLocker
			assertAcquireFails(t, a, key, ttl)
		},
	},
	{
		name:        "closed_client_fails_immediately",
		description: "Calls on a closed client fail without retrying.",
		run: func(t *fixture) {
			a := t.newClient("A")
			lock := a.mustAcquire(key)
			_ = a.Redis().Close()
			start := time.Now()
			assertAcquireFails(t, a, otherKey, ttl)
			assertOtherError(t, lock.Unlock(ctx))
			assertWithin(t, start, 0)
		},
	},
	{
		name: "invalid_backoff_is_rejected",
		description: "A backoff whose minimum is not positive, or exceeds its maximum, is " +
			"rejected before anything is sent.",
		run: func(t *fixture) {
			a := t.newClient("A")
			for _, backoff := range []locks.Backoff{
				{Min: 0, Max: time.Second},
				{Min: -1, Max: time.Second},
				{Min: time.Second, Max: time.Millisecond},
				{Min: 0, Max: 0},
			} {
				assertSends(t, a, 0, func() {
					_, err := a.withBackoff(backoff.Min, backoff.Max).Lock(ctx, key, ttl)
					requireOtherError(t, err)
				})
			}
		},
	},
	{
		name:        "unusual_names_are_distinct_locks",
		description: "Every non-empty name is a separate lock, whatever bytes it contains.",
		run: func(t *fixture) {
			a := t.newClient("A")
			b := t.newClient("B")
			var held []*handle
			for _, name := range []string{
				"{", "}", "{}", "a}b", "{a}b{c}", " ", "  ", "a\r\nb", "\x00", "*", "lock:",
				"order:é世界🔒", "ORDER:É", strings.Repeat("x", 10_000),
			} {
				held = append(held, a.mustAcquire(name))
				_, err := b.TryLock(ctx, name, ttl)
				assertErrorIsOnly(t, err, t.ErrNotAcquired)
			}
			for _, lock := range held {
				assert.NoError(t, lock.Unlock(ctx))
			}
		},
	},
	{
		name: "long_name_is_truncated_in_errors",
		description: "An error quotes only the start of a very long name, so that it cannot " +
			"flood a log.",
		only: virtualTime,
		run: func(t *fixture) {
			name := "order:" + strings.Repeat("x", 10_000)
			assertShort := func(err error, call string) {
				require.Error(t, err, call)
				assert.Less(t, len(err.Error()), 1000, call)
			}
			a := t.newClient("A")
			_, err := a.TryLock(ctx, name, 0)
			assertShort(err, "TryLock with an invalid TTL")
			err = a.locker.Do(ctx, name, ttl, func(context.Context) error {
				t.expireKey(keyPrefix + name)
				return nil
			})
			assertShort(err, "Do")

			lock := a.mustAcquire(name)
			_, err = a.Lock(t.timeout(20*time.Millisecond), name, ttl)
			assertShort(err, "Lock")

			t.server.FailCommands(replyPermanent)
			_, err = a.TryLock(ctx, name, ttl)
			assertShort(err, "TryLock")
			assert.ErrorContains(t, err, "order:xxx")
			if lock.Lease != nil {
				assertShort(lock.Extend(ctx, ttl), "Extend")
				t.advance(ttl)
				assertShort(lock.cause(), "the context's cause")
			}
			assertShort(lock.Unlock(ctx), "Unlock")
			t.server.Recover()
		},
	},
}
