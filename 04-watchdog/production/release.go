package watchdog

import "context"

// release deletes the key if it still holds the token, retrying until ctx is done.
func (l *lease) release(ctx context.Context) error {
	return retryWithBackoff(ctx, l.opts.newBackoff(), l.tryRelease)
}

// tryRelease is one attempt of release. Once Redis has replied, later calls return the same result
// without sending anything.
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
