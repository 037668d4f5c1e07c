package saferelease

import (
	"context"
	"time"
)

// release deletes the key if it still holds the token, retrying until ctx is done.
func (lock *Lock) release(ctx context.Context) error {
	return retryWithBackoff(ctx, lock.locker.opts.newBackoff(), lock.tryRelease)
}

// tryRelease is one attempt of release. Once Redis has replied, later calls return the same result
// without sending anything.
func (lock *Lock) tryRelease(ctx context.Context) error {
	select {
	case lock.releaseSem <- struct{}{}:
		defer func() { <-lock.releaseSem }()
	case <-ctx.Done():
		return unknownOutcomeError{retryableError{ctx.Err()}}
	}
	if lock.releaseSettled {
		return lock.releaseErr
	}
	reply, err := lock.releaseReq.doWithResend(ctx)
	if err != nil {
		return err
	}
	lock.releaseErr = parseReleaseReply(reply, lock.releaseReq.mayHaveRun, lock.deadline)
	lock.releaseSettled = isReleaseSettled(lock.releaseErr)
	return lock.releaseErr
}

// rollback releases the key that a failed attempt may have created, which would otherwise block
// every client until it expires. It runs in its own goroutine.
func (lock *Lock) rollback(ctx context.Context, sentAt time.Time) {
	defer func() { _ = recover() }() // a panicking client hook must not crash the process here
	lock.locker.rollbacks.run(ctx, sentAt, lock.release)
}
