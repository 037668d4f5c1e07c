package interview

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMinimalReentrant(t *testing.T) {
	ctx, must := t.Context(), noError(t)
	server, rdb := connect(t)

	require.True(t, must(lockReentrant(ctx, rdb, key, "A")))
	require.True(t, must(lockReentrant(ctx, rdb, key, "A")), "the owner re-enters")
	assert.False(t, must(unlockReentrant(ctx, rdb, key, "B")), "only the owner can release")

	require.True(t, must(unlockReentrant(ctx, rdb, key, "A")))
	assert.False(t, must(lockReentrant(ctx, rdb, key, "B")), "A's outer call still holds the lock")

	require.True(t, must(unlockReentrant(ctx, rdb, key, "A")))
	require.True(t, must(lockReentrant(ctx, rdb, key, "B")))

	server.FastForward(ttl)
	assert.False(t, server.Exists(key), "the lock expires")
}

// A counter is not idempotent: a retried release decrements it twice. This is why chapter 05
// stores a list of tokens instead.
func TestMinimalReentrantRetryReleasesTwice(t *testing.T) {
	ctx, must := t.Context(), noError(t)
	_, rdb := connect(t)
	require.True(t, must(lockReentrant(ctx, rdb, key, "A")))
	require.True(t, must(lockReentrant(ctx, rdb, key, "A")))

	must(unlockReentrant(ctx, rdb, key, "A")) // the inner release, whose reply is lost
	must(unlockReentrant(ctx, rdb, key, "A")) // its retry

	assert.True(t, must(lockReentrant(ctx, rdb, key, "B")), "B enters during A's outer call")
}
