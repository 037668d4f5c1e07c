package watchdog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

// waitState tracks the failed attempts of one Lock call and decides whether to try again.
type waitState struct {
	patience    time.Duration
	limit       time.Time // no attempt follows one that ends at or after this time
	lastErr     error
	earlierErr  error     // of the attempt before, if that one failed because of an outage
	contended   bool      // some attempt found the lock held
	outageStart time.Time // when the current run of Redis failures began; zero if there is none
}

func (o *options) newWaitState() *waitState {
	return &waitState{patience: o.patience, limit: time.Now().Add(o.maxWait)}
}

// record notes the error of an attempt that began at the given time.
func (s *waitState) record(err error, started time.Time) {
	s.earlierErr = nil
	if s.inOutage() {
		s.earlierErr = s.lastErr
	}
	s.lastErr = err

	switch {
	case errors.Is(err, ErrNotAcquired):
		s.contended = true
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

// err returns the reason for giving up. An attempt that the caller's context has interrupted
// explains little, so the error also reports earlier contention or an ongoing outage.
func (s *waitState) err() error {
	err := s.lastErr
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		err = joinErrors(s.earlierErr, err)
	}
	if s.contended && !errors.Is(err, ErrNotAcquired) {
		return fmt.Errorf("%w: %w", ErrNotAcquired, err)
	}
	return err
}
