// To simulate a failover, connect client B to an empty server: that is what a replica looks like
// if it is promoted before it receives the key. The helpers are in lock_test.go.

package redlock_test

import (
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant/production"
	redlock "example.com/redislock/06-redlock/production"
)

// The bug: replication is asynchronous, so a failover can lose A's key and let B acquire the lock.
func TestBug_FailoverLosesSingleNodeLock(t *testing.T) {
	timeout := reentrant.WithRequestTimeout(ttl / 2)
	_, primary := startRedis(t)
	lockA, err := reentrant.New(primary, timeout).TryLock(t.Context(), name, ttl)
	require.NoError(t, err)
	defer lockA.Unlock(t.Context())

	_, promoted := startRedis(t)
	lockB, err := reentrant.New(promoted, timeout).TryLock(t.Context(), name, ttl)
	require.NoError(t, err, "B acquires the lock")
	defer lockB.Unlock(t.Context())

	assert.NoError(t, lockA.Context().Err(), "A is still in the critical section")
}

// The fix: one node loses the key in the same way, but A still holds the other two. Had A reached
// only a bare majority, B could succeed: see TestNodeRestartsEmpty.
func TestFix_QuorumSurvivesLosingOneNode(t *testing.T) {
	servers, nodes := startNodes(t, 3)
	lockA := mustLock(t, newQuorumLocker(t, nodes))
	awaitKey(t, servers)

	_, promoted := startRedis(t)
	afterFailover := []redis.UniversalClient{promoted, nodes[1], nodes[2]}
	_, err := newQuorumLocker(t, afterFailover).TryLock(t.Context(), name, ttl)
	assert.ErrorIs(t, err, redlock.ErrNotAcquired, "one node of three is not a quorum")

	assert.NoError(t, lockA.Context().Err())
}
