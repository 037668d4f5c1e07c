package quorum

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/redislock/internal/lockcore"
)

// lateGrantWindow is how long after an attempt's timeout a slow node can still join the lease.
const lateGrantWindow = time.Second

// errNotGranted is the result of renewing or releasing on a node whose acquire failed.
var errNotGranted = fmt.Errorf("%w: this node did not grant it", lockcore.ErrNotHeld)

// A nodeLease is one node's part of a Lease. Its operations run through enqueue, one at a
// time, and continue after the quorum has decided and the caller's context is cancelled.
type nodeLease struct {
	node         *node
	lease        *lockcore.Lease
	untilRelease context.Context // cancelled when the release begins

	earlierReleases []chan struct{} // of the same key by the same Locker, pending at creation
	lastOpDone      chan struct{}   // closed when the operation that was enqueued last has returned

	// acquireErr is the result of acquire. After a failure the node never counts toward the quorum,
	// even if it has the key, because the lease's rollback can delete that key at any time.
	acquireErr error

	releaseBegun bool // only the first release gets more time than its caller has
}

// enqueue runs op in a goroutine, after all earlier operations on this node. Without that order, a
// release could overtake a slow acquire and leave its key behind. The returned channel is closed
// when op has returned.
func (n *nodeLease) enqueue(op func()) chan struct{} {
	previous := n.lastOpDone
	done := make(chan struct{})
	n.lastOpDone = done
	go func() {
		defer close(done)
		if previous != nil {
			<-previous
		}
		op()
	}()
	return done
}

func (n *nodeLease) acquire(ctx context.Context) error {
	ctx, cancel := detach(ctx, lateGrantWindow)
	defer cancel()
	n.acquireErr = n.awaitEarlierReleases(ctx)
	if n.acquireErr != nil {
		return n.acquireErr
	}
	n.node.recordAcquire()
	start := time.Now()
	n.acquireErr = n.lease.AcquireAsNode(ctx)
	if n.acquireErr == nil || errors.Is(n.acquireErr, lockcore.ErrNotAcquired) {
		n.node.recordReply(time.Since(start))
	}
	return n.acquireErr
}

// awaitEarlierReleases keeps an acquire from overtaking the Locker's own release, which can still
// be in progress on a minority of the nodes when Unlock returns.
func (n *nodeLease) awaitEarlierReleases(ctx context.Context) error {
	for _, released := range n.earlierReleases {
		select {
		case <-released:
		case <-n.untilRelease.Done():
			return errNotGranted // no longer needed; skipping it lets a slow node catch up
		case <-ctx.Done():
			return lockcore.MarkRetryable(lockcore.NoReplyError(ctx, n.node.server.Client))
		}
	}
	return nil
}

// vote calls send if the node has granted the lock.
func (n *nodeLease) vote(ctx context.Context, send Ballot) error {
	if n.acquireErr != nil {
		return n.acquireErr
	}
	ctx, cancel := detach(ctx, lateGrantWindow)
	defer cancel()
	return send(ctx, n.lease)
}

func (n *nodeLease) renew(ctx context.Context, ttl time.Duration) error {
	if n.acquireErr != nil {
		return errNotGranted
	}
	if err := n.untilRelease.Err(); err != nil {
		return err
	}
	ctx, cancel := detach(ctx, 0)
	defer cancel()
	stop := context.AfterFunc(n.untilRelease, cancel)
	defer stop()
	return n.lease.Renew(ctx, ttl)
}

// release deletes the key if the node has granted it; a failed acquire rolls itself back. Retries
// after the deadline are not a pending release, so that later acquires do not wait for them.
func (n *nodeLease) release(ctx context.Context, deadline time.Time) error {
	if n.acquireErr != nil {
		return errNotGranted
	}
	if !n.releaseBegun {
		// A slow acquire may have used up the caller's time, but the key must still go.
		deadline = time.Now().Add(lockcore.UnlockTimeout)
	}
	n.releaseBegun = true
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), deadline)
	defer cancel()
	return n.lease.Release(ctx)
}

// detach returns a context that ignores the cancellation of ctx, but keeps its values and times
// out the given time after its deadline. ctx must have a deadline.
func detach(ctx context.Context, extra time.Duration) (context.Context, func()) {
	deadline, _ := ctx.Deadline()
	timeout := max(0, time.Until(deadline.Add(extra)))
	return lockcore.WithRequestTimeout(context.WithoutCancel(ctx), timeout)
}
