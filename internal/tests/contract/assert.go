package contract

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
)

// orphanWarning is how an error says that a failed acquire may have left a key behind.
const orphanWarning = "may stay"

// otherError is what classify returns for an error that matches no sentinel.
const otherError = "another error"

// classify names every sentinel that err matches, such as "ErrExpired+ErrNotHeld".
func classify(ch locks.Chapter, err error) string {
	if err == nil {
		return "nil"
	}
	sentinels := []struct {
		name string
		err  error
	}{
		{"ErrNotAcquired", ch.ErrNotAcquired},
		{"ErrExpired", ch.ErrExpired},
		{"ErrStolen", ch.ErrStolen},
		{"ErrNotHeld", ch.ErrNotHeld},
		{"ErrReleaseUnconfirmed", ch.ErrReleaseUnconfirmed},
		{"DeadlineExceeded", context.DeadlineExceeded},
		{"Canceled", context.Canceled},
	}
	var names []string
	for _, sentinel := range sentinels {
		if errors.Is(err, sentinel.err) {
			names = append(names, sentinel.name)
		}
	}
	return cmp.Or(strings.Join(names, "+"), otherError)
}

// assertErrorIsOnly is a stricter assert.ErrorIs: err must match all targets, and no sentinel that
// they do not match themselves. Callers branch on errors.Is, so an extra match is a bug too.
func assertErrorIsOnly(t *fixture, err error, targets ...error) {
	assertClass(t, err, classify(t.Chapter, errors.Join(targets...)))
}

// assertOtherError checks that err is not nil, but is neither a lock sentinel nor a context error.
func assertOtherError(t *fixture, err error) { assertClass(t, err, otherError) }

// requireOtherError is like assertOtherError, but ends the case if it fails. Use it before a Lock,
// which would wait forever if the earlier call had acquired the lock.
func requireOtherError(t *fixture, err error) {
	assertOtherError(t, err)
	if classify(t.Chapter, err) != otherError {
		t.FailNow()
	}
}

// assertUnknownOutcome checks that err claims neither success nor a busy or lost lock.
func assertUnknownOutcome(t *fixture, err error) {
	assertClass(t, err, otherError, "DeadlineExceeded")
}

func assertClass(t *fixture, err error, allowed ...string) {
	if got := classify(t.Chapter, err); !slices.Contains(allowed, got) {
		failure := fmt.Sprintf("want %s, got %s", strings.Join(allowed, " or "), got)
		assert.Fail(t, failure, "error: %v", err)
	}
	assert.NotContains(t, fmt.Sprint(err), "%!", "the error has a formatting mistake")
}

// assertRedisError checks that err wraps the given error reply and names the lock.
func assertRedisError(t *fixture, err error, reply string) {
	var redisErr redis.Error
	assert.ErrorAs(t, err, &redisErr)
	assert.ErrorContains(t, err, reply)
	assert.ErrorContains(t, err, key)
	assertOtherError(t, err)
}

// assertAcquireFails applies assertOtherError to both TryLock and Lock.
func assertAcquireFails(t *fixture, c *client, key string, ttl time.Duration) {
	_, err := c.TryLock(ctx, key, ttl)
	requireOtherError(t, err)
	_, err = c.Lock(ctx, key, ttl)
	assertOtherError(t, err)
}

// assertWithin checks that at most limit has elapsed since start. It is exact in virtual time.
func assertWithin(t *fixture, start time.Time, limit time.Duration) {
	assert.LessOrEqual(t, time.Since(start), limit+t.server.Slack(), "the call took too long")
}

// assertSends checks that Redis receives exactly n commands from c while f runs.
func assertSends(t *fixture, c *client, n int, f func()) {
	before := len(c.Requests())
	f()
	assert.Len(t, c.Requests()[before:], n, "commands sent")
}

// assertLost checks that the lock's context was cancelled with ErrLockLost. From then on, its key
// is allowed to expire.
func assertLost(t *fixture, h *handle) {
	assert.Error(t, h.Context().Err(), "the holder was not told of the loss")
	assert.ErrorIs(t, h.cause(), t.ErrLockLost)
	t.replaceExpected(h.redisKey, h.value, anyValue)
}

// assertRedisState checks the invariants that hold in every case: each holder has its key, no
// other key is left behind, and no holder's deadline is later than its key's expiry.
func assertRedisState(t *fixture) {
	t.mu.Lock()
	expected := maps.Clone(t.expected)
	handles := slices.Clone(t.handles)
	t.mu.Unlock()

	for redisKey, want := range expected {
		assertKey(t, redisKey, want)
	}
	for _, h := range handles {
		if h.Lease == nil || expected[h.redisKey] != h.value {
			continue
		}
		assert.NoError(t, h.Context().Err(), "a valid lease was given up: %v", h.cause())
		assert.LessOrEqual(t, h.remaining(), t.server.TTL(h.redisKey)+t.server.Slack(),
			"the holder's deadline is later than the key's expiry")
	}
}

func assertKey(t *fixture, redisKey, want string) {
	switch want {
	case noKey:
		eventually(func() bool { return t.server.TTL(redisKey) == 0 })
		assertExpiresWithin(t, redisKey, 0, "%q was left behind")
	case anyValue:
		assertExpiresWithin(t, redisKey, ttl, "%q outlives its TTL")
	default:
		assert.Equal(t, want, t.server.Value(redisKey), "%q was changed or deleted", redisKey)
	}
}

// assertExpiresWithin checks that a key is gone or will be within limit. The format gets the key.
func assertExpiresWithin(t *fixture, redisKey string, limit time.Duration, format string) {
	remaining := t.server.TTL(redisKey)
	assert.NotEqual(t, sim.Forever, remaining, "%q never expires", redisKey)
	assert.LessOrEqualf(t, remaining, limit, format, redisKey)
}
