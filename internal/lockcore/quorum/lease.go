package quorum

import (
	"context"
	"sync"
	"time"

	"example.com/redislock/internal/lockcore"
)

// A Lease consists of a lease on each node, all with the same token. An operation succeeds
// as soon as a majority has; the other nodes finish in the background.
//
// Only releases may run concurrently, and only with each other.
type Lease struct {
	// Confirm is called when a quorum has granted the lock. If it fails, so does the attempt.
	Confirm func(context.Context) error

	call          *lockcore.Call
	token         string
	nodeLeases    []*nodeLease
	cancelPending context.CancelFunc // cancels the nodes' untilRelease context
	releaseMu     sync.Mutex         // serializes broadcastRelease

	mu         sync.Mutex              // guards the fields below, which the nodes' goroutines update
	validities []lockcore.Validity     // by node
	onChange   func(lockcore.Validity) // nil until Watch is called
}

// NewLease returns a lease with a new token, for one attempt of a call.
func (nodes Nodes) NewLease(call *lockcore.Call) (*Lease, error) {
	token, err := call.Options.NewToken()
	if err != nil {
		return nil, err
	}
	untilRelease, cancel := context.WithCancel(context.Background())
	q := &Lease{
		Confirm:       func(context.Context) error { return nil },
		call:          call,
		token:         token,
		cancelPending: cancel,
		validities:    make([]lockcore.Validity, len(nodes)),
	}
	for i, node := range nodes {
		lease := node.server.NewLeaseWithToken(call, token)
		lease.Watch(func(v lockcore.Validity) { q.setNodeValidity(i, v) })
		q.nodeLeases = append(q.nodeLeases, &nodeLease{
			node:            node,
			lease:           lease,
			untilRelease:    untilRelease,
			earlierReleases: node.pendingReleases(call.Key),
		})
	}
	return q, nil
}

// Token returns the value that identifies the acquisition.
func (q *Lease) Token() string { return q.token }

// Node returns the lease on one node, so that its fields can be replaced before Acquire.
func (q *Lease) Node(i int) *lockcore.Lease { return q.nodeLeases[i].lease }

// Acquire creates the key on a quorum of the nodes. If it fails, it rolls back on all of them. Its
// error is meant for the caller of TryLock or Lock.
func (q *Lease) Acquire(ctx context.Context) error {
	reqCtx, cancel := lockcore.WithRequestTimeout(ctx, q.call.Options.AcquireTimeout())
	defer cancel()

	round := q.broadcast(func(n *nodeLease) error { return n.acquire(reqCtx) })
	err := round.awaitGrant(reqCtx, newSplitPolicy(q.call)).acquireResult()
	if err == nil {
		err = q.Confirm(ctx)
	}
	if err == nil {
		err = q.checkUsable(ctx)
	}
	if err != nil {
		q.rollback(reqCtx)
		return q.call.AttemptError(ctx, err)
	}
	return nil
}

// A Ballot sends one more request to a node that has granted the lock. It returns ErrNotAcquired
// if the node refuses.
type Ballot func(ctx context.Context, node *lockcore.Lease) error

// Vote holds a further round during Confirm, and returns nil if a quorum accepts.
func (q *Lease) Vote(ctx context.Context, send Ballot) error {
	ctx, cancel := lockcore.WithRequestTimeout(ctx, q.call.Options.AcquireTimeout())
	defer cancel()
	round := q.broadcast(func(n *nodeLease) error { return n.vote(ctx, send) })
	return round.awaitGrant(ctx, onlyAttempt).acquireResult()
}

// checkUsable returns an error if the quorum was reached too late for the caller or for the lease.
func (q *Lease) checkUsable(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return lockcore.MarkUnknownOutcome(lockcore.MarkRetryable(err))
	}
	if !lockcore.InFuture(q.Validity().Deadline()) {
		return lockcore.ErrLateReply
	}
	return nil
}

// rollback releases the keys of a failed attempt. Until ctx is done, it waits for the nodes that
// have granted the lock; a node that grants it later releases it in the background.
func (q *Lease) rollback(ctx context.Context) {
	granted := q.GrantingNodes()
	deadline := time.Now().Add(lockcore.UnlockTimeout)
	round := q.broadcastRelease(func(n *nodeLease) error { return n.release(ctx, deadline) })
	for _, i := range granted {
		select {
		case <-round.done[i]:
		case <-ctx.Done():
			return
		}
	}
}

// Renew resets the TTL on every node that has granted the lock. ctx must have a deadline.
func (q *Lease) Renew(ctx context.Context, ttl time.Duration) error {
	round := q.broadcast(func(n *nodeLease) error { return n.renew(ctx, ttl) })
	return round.awaitQuorum(ctx).renewOrReleaseResult()
}

// Release deletes the key on every node that has granted the lock. ctx must have a deadline.
func (q *Lease) Release(ctx context.Context) error {
	deadline, _ := ctx.Deadline()
	round := q.broadcastRelease(func(n *nodeLease) error { return n.release(ctx, deadline) })

	// The nodes retry until the deadline. Wait slightly longer, to learn why they failed.
	waitCtx, cancel := detach(ctx, lockcore.UnlockGrace)
	defer cancel()
	return round.awaitQuorum(waitCtx).renewOrReleaseResult()
}

// broadcastRelease cancels any renewals in progress and starts the release on all nodes.
func (q *Lease) broadcastRelease(release func(*nodeLease) error) *round {
	q.releaseMu.Lock()
	defer q.releaseMu.Unlock()
	q.cancelPending()
	round := q.broadcast(release)
	for i, n := range q.nodeLeases {
		n.node.trackRelease(q.call.Key, round.done[i])
	}
	return round
}

// Validity returns the period for which a quorum is known to keep the key.
func (q *Lease) Validity() lockcore.Validity {
	q.mu.Lock()
	defer q.mu.Unlock()
	return quorumValidity(q.validities)
}

// Watch calls onChange with the quorum's validity, now and whenever a node's validity changes.
func (q *Lease) Watch(onChange func(lockcore.Validity)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.onChange = onChange
	onChange(quorumValidity(q.validities))
}

func (q *Lease) setNodeValidity(node int, v lockcore.Validity) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.validities[node] = v
	if q.onChange != nil {
		q.onChange(quorumValidity(q.validities)) // under the mutex, to keep the updates in order
	}
}

// GrantingNodes returns the indexes of the nodes that have granted the lock in time, so far.
func (q *Lease) GrantingNodes() []int {
	q.mu.Lock()
	defer q.mu.Unlock()
	var granted []int
	for i, v := range q.validities {
		if v.TTL > 0 {
			granted = append(granted, i)
		}
	}
	return granted
}
