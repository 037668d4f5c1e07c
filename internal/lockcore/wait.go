package lockcore

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// Wait repeats attempt until it acquires the lock, or the call gives up. Between two attempts it
// calls pause, which is normally [Call.BackOff].
func Wait[Lock any](
	ctx context.Context, call *Call,
	attempt func(context.Context, *Call) (*Lock, error),
	pause func(ctx context.Context, lastErr error, maxDelay time.Duration) error,
) (*Lock, error) {
	state := waitState{patience: call.Options.Patience, limit: call.limit}
	for {
		started := time.Now()
		lock, err := attempt(ctx, call)
		if err == nil {
			return lock, nil
		}
		if ContextErr(ctx) != nil {
			return nil, WithContextError(ctx, state.finalErr(err))
		}
		state.record(err, started)
		if !state.shouldRetry(time.Now()) {
			return nil, err
		}
		if pause(ctx, err, time.Until(state.limit)) != nil {
			return nil, WithContextError(ctx, err)
		}
	}
}

// BackOff waits until the next attempt is due, at most for maxDelay, and returns the context's
// error, if any.
func (c *Call) BackOff(ctx context.Context, lastErr error, maxDelay time.Duration) error {
	return Sleep(ctx, min(c.Backoff.nextWithin(RemainingTTL(lastErr)), maxDelay))
}

// waitState tracks the failed attempts of one Lock call and decides whether to try again.
type waitState struct {
	patience    time.Duration
	limit       time.Time // no attempt follows one that ends at or after this time
	lastErr     error
	outageStart time.Time // when the current run of Redis failures began; zero if there is none
}

// record notes the error of an attempt that began at the given time.
func (s *waitState) record(err error, started time.Time) {
	s.lastErr = err
	switch {
	case errors.Is(err, ErrNotAcquired):
		s.outageStart = time.Time{}
	case errors.Is(err, redis.ErrPoolTimeout):
		s.outageStart = time.Time{} // the client is busy, which says nothing about Redis
	case !s.inOutage():
		s.outageStart = started
	}
}

func (s *waitState) inOutage() bool {
	return !s.outageStart.IsZero()
}

// shouldRetry reports whether another attempt is worthwhile.
func (s *waitState) shouldRetry(now time.Time) bool {
	if !now.Before(s.limit) {
		return false
	}
	if !s.inOutage() {
		return true
	}
	return isRetryable(s.lastErr) && now.Sub(s.outageStart) < s.patience
}

// finalErr returns the reason for giving up, given the error of an attempt that ended with the
// caller's context. An interrupted attempt explains little, so the one before it decides whether
// the lock was busy or Redis was failing.
func (s *waitState) finalErr(err error) error {
	if errors.Is(err, ErrNotAcquired) {
		return err // it was not interrupted
	}
	return JoinErrors(s.lastErr, err)
}
