package lockcore

import (
	"context"
	"errors"
	"time"
)

// Acquire makes one attempt to acquire a lock on a single Redis, and retries errors until the
// request timeout. Its error is meant for the caller of TryLock or Lock.
func (l *Lease) Acquire(ctx context.Context) error {
	reqCtx, cancel := WithRequestTimeout(ctx, l.call.Options.AcquireTimeout())
	defer cancel()

	err := l.acquire(reqCtx, l.call.retryPolicy())
	if err == nil {
		return nil
	}
	if l.call.isTryLock() && errors.Is(err, ErrNotAcquired) {
		return ErrNotAcquired // the bare sentinel, for callers that compare with ==
	}
	return l.call.AttemptError(ctx, err)
}

// AcquireAsNode is like Acquire, for one node of several. It does not back off and retry, because
// the other nodes may form a quorum. ctx must have a deadline.
func (l *Lease) AcquireAsNode(ctx context.Context) error {
	return l.acquire(ctx, noRetries)
}

// acquire creates the key. If it fails but may have created the key, it starts a rollback.
func (l *Lease) acquire(ctx context.Context, policy retryPolicy) error {
	req := l.AcquireRequest
	reply, err := req.sendWithPolicy(ctx, policy)
	if err == nil {
		err = l.acceptGrant(reply, l.call.Options.NewValidity(req.SentAt, l.call.TTL))
	}
	if err == nil {
		return nil
	}
	if req.MayHaveRun || IsUnknownOutcome(err) {
		l.startRollback(ctx)
	}
	return err
}

// acceptGrant starts the lease if the reply grants the lock and has arrived in time.
func (l *Lease) acceptGrant(reply any, granted Validity) error {
	if err := parseBusyReply(reply); err != nil {
		return err
	}
	if err := l.ParseGrant(reply); err != nil {
		return err
	}
	if !InFuture(granted.Deadline()) {
		return ErrLateReply
	}
	l.setValidity(granted)
	return nil
}

// startRollback runs rollback in the background.
func (l *Lease) startRollback(ctx context.Context) {
	// The rollback may have to wait for its turn, and a delayed acquire can add the token after it.
	l.OnOrphan()

	l.rollbackDone = make(chan struct{})
	go func() {
		defer close(l.rollbackDone)
		l.rollback(ctx)
	}()
}

// AwaitRollback waits briefly for the rollback of an acquire that its caller has cancelled. That
// caller may be shutting down, and about to close the client.
func (l *Lease) AwaitRollback(ctx context.Context) {
	if l.rollbackDone == nil || !errors.Is(ctx.Err(), context.Canceled) {
		return
	}
	select {
	case <-l.rollbackDone:
	case <-time.After(UnlockGrace):
	}
}

// rollback releases the key that a failed acquire may have created, which would otherwise block
// every client until it expires. It is the last use of the lease.
func (l *Lease) rollback(ctx context.Context) {
	req := l.AcquireRequest
	req.AwaitAbandonedSends() // the release must not overtake the acquire
	l.server.rollBack(ctx, req.SentAt, l.call.Options, l.releaseAndWait)
	l.OnOrphan() // again, because the reentrant lock remembers only the latest orphans
}

// releaseAndWait is like tryRelease, but also waits for any abandoned send to give up its
// connection.
func (l *Lease) releaseAndWait(ctx context.Context) error {
	defer l.ReleaseRequest.AwaitAbandonedSends()
	return l.tryRelease(ctx)
}
