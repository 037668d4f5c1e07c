package fair

import (
	"context"
	"time"
)

// maxRetryTimeout is the longest that releaseInBackground waits for one attempt.
const maxRetryTimeout = 8 * time.Second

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

	// The timeout starts short, for a silent connection, and grows, for a slow one. The queue's
	// deadline does not shorten it, because each abandoned send keeps its connection for a while.
	timeout := unlockTimeout
	attempt := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		timeout = min(2*timeout, maxRetryTimeout)
		return l.tryRelease(ctx)
	}
	ctx = context.WithoutCancel(ctx)
	l.rollbacks.retryInTurn(ctx, l.valid.start, l.opts.newRetryPolicy(), attempt)
}

// releaseWithRetry tries to release until ctx is done.
func (l *lease) releaseWithRetry(ctx context.Context) error {
	return l.opts.newRetryPolicy().retry(ctx, l.tryRelease)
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
