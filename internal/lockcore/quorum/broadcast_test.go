package quorum

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore"
)

// Each node executes a lease's operations in order, so a release cannot overtake a slow acquire.
// Each node reports once per round, even after the round is decided.
func TestBroadcastKeepsOrderPerNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := Nodes{newNode(nil), newNode(nil), newNode(nil)}
		opts := lockcore.DefaultOptions()
		q, err := nodes.NewLease(opts.NewTryLockCall("order:1", time.Minute))
		require.NoError(t, err)
		unblock := make(chan struct{})
		q.broadcast(func(n *nodeLease) error {
			if n.node == nodes[0] {
				<-unblock
			}
			return nil
		})

		second := q.broadcast(func(*nodeLease) error { return nil })
		assert.Equal(t, tally{errPending, nil, nil}, second.awaitQuorum(t.Context()))
		synctest.Wait()
		assert.Empty(t, second.results)

		close(unblock)
		synctest.Wait()
		assert.Len(t, second.results, 1)
	})
}
