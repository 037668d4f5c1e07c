// To simulate a GC pause, a go-redis hook stops client A just before a chosen command, expires its
// key and lets client B acquire the lock. The helpers are in lock_test.go.

package saferelease_test

import (
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	setnxpx "example.com/redislock/internal/deprecated/02-set-nx-px"
)

// The bug: A's lock expires between its GET and its DEL, and the DEL removes B's lock.
func TestBug_GetThenDelReleasesAnotherClientsLock(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)
	lockA, err := setnxpx.New(clientA).TryLock(t.Context(), name, ttl)
	require.NoError(t, err)

	intercept(t, clientA, "del", func(send func() error) error { // A pauses here.
		server.FastForward(ttl)
		_, err := setnxpx.New(clientB).TryLock(t.Context(), name, ttl)
		assert.NoError(t, err)
		return send()
	})

	assert.NoError(t, lockA.Unlock(t.Context()), "A notices nothing")
	assert.False(t, server.Exists(key), "B's lock is gone")
}

// The fix: the same pause, but compare-and-delete is one atomic script.
func TestFix_LuaReleaseKeepsAnotherClientsLock(t *testing.T) {
	server := miniredis.RunT(t)
	clientA, clientB := connect(t, server), connect(t, server)
	lockA, err := saferelease.New(clientA).TryLock(t.Context(), name, ttl)
	require.NoError(t, err)

	intercept(t, clientA, "eval", func(send func() error) error { // A pauses here.
		server.FastForward(ttl)
		_, err := saferelease.New(clientB).TryLock(t.Context(), name, ttl)
		assert.NoError(t, err)
		return send()
	})

	assert.ErrorIs(t, lockA.Unlock(t.Context()), saferelease.ErrStolen)
	assert.True(t, server.Exists(key), "B still holds the lock")
}
