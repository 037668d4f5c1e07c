package lockcore

import (
	"context"
	"time"
)

// maxRetryTimeout is the longest that releaseInBackground waits for one attempt.
const maxRetryTimeout = 8 * time.Second

// Release deletes the key if it still holds the token. If it has not succeeded when ctx is done, it
// continues in the background, because the key would block every client until it expires.
func (l *Lease) Release(ctx context.Context) error {
	err := l.call.Options.newRetryPolicy().retry(ctx, l.tryRelease)
	if !IsReleaseSettled(err) {
		l.OnOrphan()
	}
	worthRetrying := isRetryable(err) || mayBeFromProxy(err)
	if worthRetrying && l.inBackground.CompareAndSwap(false, true) {
		go l.releaseInBackground(ctx, err)
	}
	return err
}

// releaseInBackground retries a release that has failed with err. It uses only the values of ctx,
// and leaves the result for the next call of Release.
func (l *Lease) releaseInBackground(ctx context.Context, err error) {
	defer l.inBackground.Store(false)

	// The timeout starts short, for a silent connection, and grows, for a slow one. The queue's
	// deadline does not shorten it, because each abandoned send keeps its connection for a while.
	timeout := UnlockTimeout
	attempt := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		timeout = min(2*timeout, maxRetryTimeout)
		return l.tryRelease(ctx)
	}
	ctx = context.WithoutCancel(ctx)
	l.server.retryRelease(ctx, l.valid.Start, l.call.Options, err, attempt)
}

// tryRelease makes one attempt to release. Once Redis has replied, later calls return the same
// result without sending anything.
func (l *Lease) tryRelease(ctx context.Context) error {
	select {
	case l.releaseSem <- struct{}{}:
		defer func() { <-l.releaseSem }()
	case <-ctx.Done():
		return unknownOutcomeError{retryableError{ctx.Err()}}
	}
	if l.releaseSettled {
		return l.releaseErr
	}
	l.releaseErr = l.SendRelease(ctx)
	l.releaseSettled = IsReleaseSettled(l.releaseErr)
	return l.releaseErr
}

// sendRelease is the default for SendRelease.
func (l *Lease) sendRelease(ctx context.Context) error {
	reply, err := l.ReleaseRequest.Send(ctx)
	if err != nil {
		return err
	}
	return ParseReleaseReply(reply, l.ReleaseRequest.MayHaveRun, l.valid.Deadline())
}
