package fair

import (
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// waitState tracks the failed attempts of one Lock call and decides whether to try again.
type waitState struct {
	patience    time.Duration
	limit       time.Time // no attempt follows one that ends at or after this time
	lastErr     error
	outageStart time.Time // when the current run of Redis failures began; zero if there is none
}

func (o *options) newWaitState() *waitState {
	return &waitState{patience: o.patience, limit: time.Now().Add(o.maxWait)}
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
	return joinErrors(s.lastErr, err)
}
