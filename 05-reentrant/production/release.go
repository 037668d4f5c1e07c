package reentrant

import (
	"context"
	"errors"
)

// release deletes the key if it still holds the token, retrying until ctx is done.
func (l *lease) release(ctx context.Context) error {
	err := retryWithBackoff(ctx, l.opts.newBackoff(), l.tryRelease)
	if !isReleaseSettled(err) {
		l.owner.addOrphan(l)
	}
	return err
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
	reply, err := l.releaseWithOrphans(ctx)
	if err != nil {
		return err
	}
	mayHaveRun := l.releaseReq.mayHaveRun || l.siblingReleases.Load() > 0
	l.releaseErr = parseReleaseReply(reply, mayHaveRun, l.valid.deadline())
	if errors.Is(l.releaseErr, ErrReleaseUnconfirmed) && l.removedBySibling.Load() {
		l.releaseErr = nil
	}
	l.releaseSettled = isReleaseSettled(l.releaseErr)
	return l.releaseErr
}
