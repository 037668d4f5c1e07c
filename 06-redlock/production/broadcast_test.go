package redlock

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
)

// Each node executes a lease's operations in order, so a release cannot overtake a slow acquire.
// Each node reports once per round, even after the round is decided.
// Covers Q4 in docs/faults.md.
func TestBroadcastKeepsOrderPerNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := []*node{newNode(nil), newNode(nil), newNode(nil)}
		q := newQuorumLease(nodes, &options{}, "key", "token")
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
