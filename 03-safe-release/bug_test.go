// To simulate a GC pause, a go-redis hook stops client A just before a chosen command, expires its
// key and lets client B acquire the lock. The helpers are in lock_test.go.

package saferelease_test

import (
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	setnxpx "example.com/redislock/02-set-nx-px"
	saferelease "example.com/redislock/03-safe-release"
)

// The bug: A's lock expires between its GET and its DEL, and the DEL removes B's lock.
func TestBug_GetThenDelReleasesAnotherClientsLock(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)
	_, err := setnxpx.Acquire(t.Context(), clientA, key, "A", ttl)
	require.NoError(t, err)

	intercept(t, clientA, "del", func(send func() error) error { // A pauses here.
		server.FastForward(ttl)
		acquired, err := setnxpx.Acquire(t.Context(), clientB, key, "B", ttl)
		require.NoError(t, err)
		require.True(t, acquired)
		return send()
	})

	released, err := setnxpx.Release(t.Context(), clientA, key, "A")
	require.NoError(t, err)
	assert.True(t, released, "A notices nothing")
	assert.False(t, server.Exists(key), "B's lock is gone")
}

// The fix: the same pause, but compare-and-delete is one atomic script.
func TestFix_LuaReleaseKeepsAnotherClientsLock(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)
	_, err := saferelease.Acquire(t.Context(), clientA, key, "A", ttl)
	require.NoError(t, err)

	intercept(t, clientA, "eval", func(send func() error) error { // A pauses here.
		server.FastForward(ttl)
		acquired, err := saferelease.Acquire(t.Context(), clientB, key, "B", ttl)
		require.NoError(t, err)
		require.True(t, acquired)
		return send()
	})

	released, err := saferelease.Release(t.Context(), clientA, key, "A")
	require.NoError(t, err)
	assert.False(t, released, "A finds out")
	assert.True(t, server.Exists(key), "B still holds the lock")
}
