package fair

import (
	"context"
	"time"
)

// backgroundDelay lets a failed Unlock return, and perhaps be repeated, before the retries begin.
const backgroundDelay = 10 * time.Millisecond

// release deletes the key if it still holds the token. If it has not succeeded when ctx is done, it
// continues in the background, because the key would block every client until it expires.
func (l *lease) release(ctx context.Context) error {
	err := l.releaseWithRetry(ctx)
	if isRetryable(err) && l.inBackground.CompareAndSwap(false, true) {
		go l.releaseInBackground(ctx)
	}
	return err
}

// releaseInBackground retries a failed release. It uses only the values of ctx, and leaves the
// result for the next call of release.
func (l *lease) releaseInBackground(ctx context.Context) {
	defer l.inBackground.Store(false)
	time.Sleep(backgroundDelay)

	attempt := func(ctx context.Context) error {
		// Give up on a silent connection as soon as Unlock does, but no sooner: each abandoned send
		// keeps its connection for a while.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockTimeout)
		defer cancel()
		return l.tryRelease(ctx)
	}
	ctx = context.WithoutCancel(ctx)
	l.rollbacks.runInTurn(ctx, l.valid.start, func(ctx context.Context) error {
		return retryWithBackoff(ctx, l.opts.newBackoff(), attempt)
	})
}

// releaseWithRetry tries to release until ctx is done.
func (l *lease) releaseWithRetry(ctx context.Context) error {
	return retryWithBackoff(ctx, l.opts.newBackoff(), l.tryRelease)
}

// tryRelease makes one attempt to release. Once Redis has replied, later calls return the same
// result without sending anything.
func (l *lease) tryRelease(ctx context.Context) error {
	select {
	case l.releaseSem <- struct{}{}:
		defer func() { <-l.releaseSem }()
	case <-ctx.Done():
		return unknownOutcomeError{retryableError{ctx.Err()}}
	}
	if l.releaseSettled {
		return l.releaseErr
	}
	reply, err := l.releaseReq.doWithResend(ctx)
	if err != nil {
		return err
	}
	l.releaseErr = parseReleaseReply(reply, l.releaseReq.mayHaveRun, l.valid.deadline())
	l.releaseSettled = isReleaseSettled(l.releaseErr)
	return l.releaseErr
}
