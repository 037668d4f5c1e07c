package failover

import (
	"context"
	"sync"
	"time"
)

// A quorumLease consists of a lease on each node, all with the same token. An operation succeeds
// as soon as a majority has; the other nodes finish in the background.
//
// Only releases may run concurrently, and only with each other.
type quorumLease struct {
	opts          *options
	nodeLeases    []*nodeLease
	cancelPending context.CancelFunc // cancels the nodes' untilRelease context
	releaseMu     sync.Mutex         // serializes broadcastRelease
	fence         int64              // the fencing token; constant once acquire has returned

	mu         sync.Mutex     // guards the fields below, which the nodes' goroutines update
	validities []validity     // by node
	onChange   func(validity) // nil until watch is called
}

func newQuorumLease(nodes []*node, opts *options, key, token string) *quorumLease {
	untilRelease, cancel := context.WithCancel(context.Background())
	q := &quorumLease{opts: opts, cancelPending: cancel, validities: make([]validity, len(nodes))}
	for i, node := range nodes {
		lease := newLease(node.rdb, node.rollbacks, opts, key, token)
		lease.watch(func(v validity) { q.setNodeValidity(i, v) })
		q.nodeLeases = append(q.nodeLeases, newNodeLease(untilRelease, node, lease))
	}
	return q
}

// acquire creates the key on a quorum of the nodes. If it fails, it rolls back on all of them.
func (q *quorumLease) acquire(ctx context.Context, ttl time.Duration, split splitPolicy) error {
	reqCtx, cancel := withRequestTimeout(ctx, q.opts.acquireTimeout())
	defer cancel()

	floor := fenceFloor() // the same for all nodes, so that their counters agree
	round := q.broadcast(func(n *nodeLease) error { return n.acquire(reqCtx, ttl, floor) })
	err := round.awaitGrant(reqCtx, split).acquireResult()
	if err == nil {
		q.fence, err = q.agreeOnFence(ctx)
	}
	if err == nil {
		err = q.checkUsable(ctx)
	}
	if err != nil {
		q.rollback(reqCtx)
	}
	return err
}

// checkUsable returns an error if the quorum was reached too late for the caller or for the lease.
func (q *quorumLease) checkUsable(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return unknownOutcomeError{retryableError{err}}
	}
	if !inFuture(q.validity().deadline()) {
		return errLateReply
	}
	return nil
}

// rollback releases the keys of a failed attempt. Until ctx is done, it waits for the nodes that
// have granted the lock; a node that grants it later releases it in the background.
func (q *quorumLease) rollback(ctx context.Context) {
	granted := q.grantingNodes()
	deadline := time.Now().Add(unlockTimeout)
	round := q.broadcastRelease(func(n *nodeLease) error { return n.release(ctx, deadline) })
	for _, i := range granted {
		select {
		case <-round.done[i]:
		case <-ctx.Done():
			return
		}
	}
}

// renew resets the TTL on every node that has granted the lock. ctx must have a deadline.
func (q *quorumLease) renew(ctx context.Context, ttl time.Duration) error {
	round := q.broadcast(func(n *nodeLease) error { return n.renew(ctx, ttl) })
	return round.awaitQuorum(ctx).renewOrReleaseResult()
}

// release deletes the key on every node that has granted the lock. ctx must have a deadline.
func (q *quorumLease) release(ctx context.Context) error {
	deadline, _ := ctx.Deadline()
	round := q.broadcastRelease(func(n *nodeLease) error { return n.release(ctx, deadline) })

	// The nodes retry until the deadline. Wait slightly longer, to learn why they failed.
	waitCtx, cancel := detach(ctx, unlockGrace)
	defer cancel()
	return round.awaitQuorum(waitCtx).renewOrReleaseResult()
}

// broadcastRelease cancels any renewals in progress and starts the release on all nodes.
func (q *quorumLease) broadcastRelease(release func(*nodeLease) error) *round {
	q.releaseMu.Lock()
	defer q.releaseMu.Unlock()
	q.cancelPending()
	round := q.broadcast(release)
	for i, n := range q.nodeLeases {
		n.node.trackRelease(n.lease.key, round.done[i])
	}
	return round
}

// validity returns the period for which a quorum is known to keep the key.
func (q *quorumLease) validity() validity {
	q.mu.Lock()
	defer q.mu.Unlock()
	return quorumValidity(q.validities)
}

// watch calls onChange with the quorum's validity, now and whenever a node's validity changes.
func (q *quorumLease) watch(onChange func(validity)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.onChange = onChange
	onChange(quorumValidity(q.validities))
}

func (q *quorumLease) setNodeValidity(node int, v validity) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.validities[node] = v
	if q.onChange != nil {
		q.onChange(quorumValidity(q.validities)) // under the mutex, to keep the updates in order
	}
}

// grantingNodes returns the indexes of the nodes that have granted the lock so far.
func (q *quorumLease) grantingNodes() []int {
	q.mu.Lock()
	defer q.mu.Unlock()
	var granted []int
	for i, v := range q.validities {
		if v.ttl > 0 {
			granted = append(granted, i)
		}
	}
	return granted
}
