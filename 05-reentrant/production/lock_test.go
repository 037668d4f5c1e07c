// These tests are copied with the lock. Package coretest has those that all locks share.

package reentrant_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	"example.com/redislock/internal/lockcore/coretest"
)

const (
	name = coretest.Name
	key  = coretest.Key
	ttl  = coretest.TTL
)

var suite = coretest.Suite[*reentrant.Locker, *reentrant.Lock, reentrant.Option]{
	New:                coretest.OneNode(reentrant.New),
	FromContext:        reentrant.FromContext,
	WithBackoff:        reentrant.WithBackoff,
	WithPatience:       reentrant.WithPatience,
	WithMaxWait:        reentrant.WithMaxWait,
	WithHolder:         reentrant.WithHolder,
	WithKeyPrefix:      reentrant.WithKeyPrefix,
	WithRenewEvery:     reentrant.WithRenewEvery,
	WithRequestTimeout: reentrant.WithRequestTimeout,
	WithMaxHold:        reentrant.WithMaxHold,
}

func TestBasics(t *testing.T) { suite.RunBasics(t) }

func TestWatchdog(t *testing.T) { suite.RunWatchdog(t) }

func TestReentryHoldsLockUntilLastUnlock(t *testing.T) {
	server, client := coretest.StartRedis(t)
	locker := suite.NewLocker(t, client)
	outer, inner := lockTwice(t, locker, ttl)

	require.NoError(t, inner.Unlock(t.Context()))
	_, err := locker.TryLock(reentrant.WithOwner(t.Context()), name, ttl)
	assert.ErrorIs(t, err, reentrant.ErrNotAcquired, "another owner is still excluded")

	require.NoError(t, outer.Unlock(t.Context()))
	assert.False(t, server.Exists(key))
}

func TestReentryNeverShortensOuterLease(t *testing.T) {
	server, client := coretest.StartRedis(t)
	_, inner := lockTwice(t, suite.NewLocker(t, client), time.Hour)
	assert.Equal(t, time.Hour, server.TTL(key), "after the inner acquire")

	require.NoError(t, inner.Extend(t.Context(), ttl))
	assert.Equal(t, time.Hour, server.TTL(key), "after the inner renewal")

	require.NoError(t, inner.Unlock(t.Context()))
	assert.Equal(t, time.Hour, server.TTL(key), "after the inner release")
}

// The inner lock's deadline counts from its own TTL, so the key must last that long.
func TestReentryRaisesShorterOuterTTL(t *testing.T) {
	server, client := coretest.StartRedis(t)
	lockTwice(t, suite.NewLocker(t, client), ttl-time.Second)
	assert.Equal(t, ttl, server.TTL(key))
}

// A hold counter would be decremented twice here, releasing the outer lock too.
func TestReentryReleaseIsIdempotent(t *testing.T) {
	_, client := coretest.StartRedis(t)
	outer, inner := lockTwice(t, suite.NewLocker(t, client), ttl)
	coretest.Intercept(t, client, "eval", coretest.LoseReply)

	assert.ErrorIs(t, inner.Unlock(t.Context()), reentrant.ErrReleaseUnconfirmed)
	assert.NoError(t, outer.Unlock(t.Context()))
}

func TestReentryCleansUpAfterFailedUnlock(t *testing.T) {
	server, client := coretest.StartRedis(t)
	outer, inner := lockTwice(t, suite.NewLocker(t, client), ttl)

	server.SetError("ERR unavailable")
	require.Error(t, inner.Unlock(t.Context()))
	server.SetError("")

	require.NoError(t, outer.Unlock(t.Context()))
	assert.False(t, server.Exists(key), "the outer release also removes the inner token")
}

// lockTwice acquires the lock for outerTTL and then, as the same owner, for ttl.
func lockTwice(t *testing.T, locker *reentrant.Locker,
	outerTTL time.Duration) (outer, inner *reentrant.Lock) {
	t.Helper()
	ctx := reentrant.WithOwner(t.Context())
	outer, err := locker.TryLock(ctx, name, outerTTL)
	require.NoError(t, err)
	t.Cleanup(func() { _ = outer.Unlock(ctx) })
	inner, err = locker.TryLock(ctx, name, ttl)
	require.NoError(t, err)
	t.Cleanup(func() { _ = inner.Unlock(ctx) })
	return outer, inner
}
