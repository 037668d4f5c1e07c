// To simulate a crash, a go-redis hook closes the client after a chosen command. To simulate slow
// work, miniredis's FastForward expires the key. The helpers are in lock_test.go.

package setnxpx_test

import (
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	naivesetnx "example.com/redislock/internal/deprecated/01-naive-setnx"
	setnxpx "example.com/redislock/internal/deprecated/02-set-nx-px"
)

// The bug: A crashes between SETNX and PEXPIRE, and its key never expires.
func TestBug_CrashBeforeExpireBlocksForever(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)

	intercept(t, clientA, "setnx", func(send func() error) error {
		defer clientA.Close() // A crashes after its first command.
		return send()
	})
	_, _ = naivesetnx.New(clientA).TryLock(t.Context(), name, ttl)
	require.True(t, server.Exists(key))

	server.FastForward(24 * time.Hour)
	_, err := naivesetnx.New(clientB).TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, naivesetnx.ErrNotAcquired, "B is still blocked a day later")
}

// The fix: the same crash, but SET NX PX creates the key and its TTL atomically.
func TestFix_AtomicSetExpiresAfterCrash(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)

	intercept(t, clientA, "set", func(send func() error) error {
		defer clientA.Close() // A crashes after its first command.
		return send()
	})
	_, _ = setnxpx.New(clientA).TryLock(t.Context(), name, ttl)
	require.True(t, server.Exists(key))

	server.FastForward(ttl)
	_, err := setnxpx.New(clientB).TryLock(t.Context(), name, ttl)
	assert.NoError(t, err, "B acquires the lock after one TTL")
}

// The second bug: A outlives its lease, and its unconditional DEL removes B's lock.
func TestBug_LateUnlockReleasesAnotherClientsLock(t *testing.T) {
	server, client := startRedis(t)
	lockA, err := naivesetnx.New(client).TryLock(t.Context(), name, ttl)
	require.NoError(t, err)

	server.FastForward(ttl)
	_, err = naivesetnx.New(client).TryLock(t.Context(), name, ttl)
	require.NoError(t, err)

	assert.NoError(t, lockA.Unlock(t.Context()), "A notices nothing")
	assert.False(t, server.Exists(key), "B's lock is gone")
}

// The fix: the key holds a random token, and Unlock checks it first.
func TestFix_TokenCheckKeepsAnotherClientsLock(t *testing.T) {
	server, client := startRedis(t)
	lockA, err := setnxpx.New(client).TryLock(t.Context(), name, ttl)
	require.NoError(t, err)

	server.FastForward(ttl)
	lockB, err := setnxpx.New(client).TryLock(t.Context(), name, ttl)
	require.NoError(t, err)

	assert.ErrorIs(t, lockA.Unlock(t.Context()), setnxpx.ErrStolen)
	server.CheckGet(t, key, lockB.Token())
}
