package lockcore

import (
	"errors"
	"fmt"
	"strconv"
	"time"
)

// A lock's package exports those of these errors that it can return, and documents them.
var (
	ErrNotAcquired = errors.New("lock not acquired: somebody else holds it")
	ErrNotHeld     = errors.New("lock not held")
	ErrExpired     = fmt.Errorf("%w: its key is gone", ErrNotHeld)
	ErrStolen      = fmt.Errorf("%w: its key belongs to another acquisition", ErrNotHeld)
	ErrLockLost    = errors.New("lock lost")

	// Monitors match the first two words.
	ErrReleaseUnconfirmed = errors.New("release unconfirmed: the lock may have been lost earlier")
)

// ErrNoClient is the result of using a nil or zero Locker.
var ErrNoClient = errors.New("lock: no Redis client")

// ErrLateReply means that Redis granted the lock, but too late for the lease to be of use.
var ErrLateReply = MarkUnknownOutcome(
	MarkRetryable(errors.New("the reply arrived after the lease's deadline")))

// IsReleaseSettled reports whether the result of a release shows that the lock is no longer held.
func IsReleaseSettled(err error) bool {
	return err == nil || errors.Is(err, ErrNotHeld) || errors.Is(err, ErrReleaseUnconfirmed)
}

// HeldError is ErrNotAcquired together with the holder's remaining TTL.
type HeldError struct {
	Remaining time.Duration // 0 if unknown
}

func (HeldError) Error() string { return ErrNotAcquired.Error() }
func (HeldError) Unwrap() error { return ErrNotAcquired }

// RemainingTTL returns the holder's remaining TTL that err reports, or 0 if it reports none.
func RemainingTTL(err error) time.Duration {
	var held HeldError
	if errors.As(err, &held) {
		return held.Remaining
	}
	return 0
}

// MarkRetryable marks a failure that may not recur, such as a timeout.
func MarkRetryable(err error) error { return retryableError{err} }

type retryableError struct{ error }

func (e retryableError) Unwrap() error { return e.error }

func isRetryable(err error) bool {
	return errors.As(err, new(retryableError))
}

// MarkUnknownOutcome marks a failure after which Redis may have executed the command, or may
// still execute it.
func MarkUnknownOutcome(err error) error { return unknownOutcomeError{err} }

type unknownOutcomeError struct{ error }

func (e unknownOutcomeError) Unwrap() error { return e.error }

// IsUnknownOutcome reports whether [MarkUnknownOutcome] has marked err.
func IsUnknownOutcome(err error) bool {
	return errors.As(err, new(unknownOutcomeError))
}

// JoinErrors is like errors.Join, but keeps the message on one line and omits second if first
// already matches it.
func JoinErrors(first, second error) error {
	if first == nil {
		return second
	}
	if second == nil || errors.Is(first, second) {
		return first
	}
	return fmt.Errorf("%w; %w", first, second)
}

// OpError prefixes err with the operation that failed and the name that it was called with.
func OpError(op, name string, err error) error {
	if IsUnknownOutcome(err) {
		return fmt.Errorf("%s %s: outcome unknown: %w", op, Quote(name), err)
	}
	return fmt.Errorf("%s %s: %w", op, Quote(name), err)
}

// Quote formats a name for an error message, truncating a long one.
func Quote(name string) string {
	const maxLen = 128
	if len(name) > maxLen {
		return fmt.Sprintf("%q... (%d bytes)", name[:maxLen], len(name))
	}
	return strconv.Quote(name)
}
