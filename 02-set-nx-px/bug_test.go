// To simulate a crash, a go-redis hook closes the client after a chosen command. To simulate slow
// work, miniredis's FastForward expires the key. The helpers are in lock_test.go.

package setnxpx_test

import (
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	naivesetnx "example.com/redislock/01-naive-setnx"
	setnxpx "example.com/redislock/02-set-nx-px"
)

// The bug: A crashes between SETNX and PEXPIRE, and its key never expires.
func TestBug_CrashBeforeExpireBlocksForever(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)

	intercept(t, clientA, "SETNX", func(send func() error) error {
		defer clientA.Close() // A crashes after its first command.
		return send()
	})
	_, _ = naivesetnx.Acquire(t.Context(), clientA, key, ttl)
	require.True(t, server.Exists(key))

	server.FastForward(24 * time.Hour)
	acquired, err := naivesetnx.Acquire(t.Context(), clientB, key, ttl)
	require.NoError(t, err)
	assert.False(t, acquired, "B is still blocked a day later")
}

// The fix: the same crash, but SET NX PX creates the key and its TTL atomically.
func TestFix_AtomicSetExpiresAfterCrash(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)

	intercept(t, clientA, "SET "+key, func(send func() error) error {
		defer clientA.Close() // A crashes after its first command.
		return send()
	})
	_, _ = setnxpx.Acquire(t.Context(), clientA, key, "A", ttl)
	require.True(t, server.Exists(key))

	server.FastForward(ttl)
	acquired, err := setnxpx.Acquire(t.Context(), clientB, key, "B", ttl)
	require.NoError(t, err)
	assert.True(t, acquired, "B acquires the lock after one TTL")
}

// The second bug: A outlives its TTL, and its unconditional DEL removes B's lock.
func TestBug_LateUnlockReleasesAnotherClientsLock(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)
	_, err := naivesetnx.Acquire(t.Context(), clientA, key, ttl)
	require.NoError(t, err)

	server.FastForward(ttl)
	acquired, err := naivesetnx.Acquire(t.Context(), clientB, key, ttl)
	require.NoError(t, err)
	require.True(t, acquired)

	assert.NoError(t, naivesetnx.Release(t.Context(), clientA, key), "A notices nothing")
	assert.False(t, server.Exists(key), "B's lock is gone")
}

// The fix: the key holds the holder's token, and Release checks it first.
func TestFix_TokenCheckKeepsAnotherClientsLock(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)
	_, err := setnxpx.Acquire(t.Context(), clientA, key, "A", ttl)
	require.NoError(t, err)

	server.FastForward(ttl)
	acquired, err := setnxpx.Acquire(t.Context(), clientB, key, "B", ttl)
	require.NoError(t, err)
	require.True(t, acquired)

	released, err := setnxpx.Release(t.Context(), clientA, key, "A")
	require.NoError(t, err)
	assert.False(t, released, "A finds out")
	server.CheckGet(t, key, "B")
}
