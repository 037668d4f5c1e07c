// To simulate a failover, empty a server: that is what a replica looks like if it is promoted
// before it receives the key. The helpers are in lock_test.go.

package redlock_test

import (
	"context"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	reentrant "example.com/redislock/05-reentrant"
	redlock "example.com/redislock/06-redlock"
)

// The bug: replication is asynchronous, so a failover can lose A's key and let B acquire the lock.
func TestBug_FailoverLosesSingleNodeLock(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		err := reentrant.Do(t.Context(), nodes[0], name, ttl, func(ctx context.Context) error {
			servers[0].FlushAll()
			_, acquired, err := reentrant.Acquire(ctx, nodes[0], key, "owner B", "B", ttl)
			assert.True(t, acquired, "B enters while A is in the critical section")
			assert.NoError(t, ctx.Err(), "A is not notified")
			return err
		})
		assert.ErrorIs(t, err, reentrant.ErrLost)
	})
}

// The fix: one node loses the key in the same way, but A still holds the other two. Had A reached
// only a bare majority, B could succeed: see TestNodeRestartsEmpty.
func TestFix_QuorumSurvivesLosingOneNode(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		err := redlock.Do(t.Context(), nodes, name, ttl, func(ctx context.Context) error {
			servers[0].FlushAll()
			_, acquired, err := redlock.Acquire(ctx, nodes, key, "B", ttl)
			assert.False(t, acquired, "one node of three is not a quorum")
			return err
		})
		assert.NoError(t, err)
	})
}
