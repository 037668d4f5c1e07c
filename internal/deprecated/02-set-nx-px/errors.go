package setnxpx

import (
	"errors"
	"fmt"
	"strconv"
)

// Sentinel errors, for use with [errors.Is].
var (
	// ErrNotAcquired means that another client holds the lock.
	ErrNotAcquired = errors.New("lock not acquired: somebody else holds it")

	// ErrNotHeld means that the lock has been released or lost.
	ErrNotHeld = errors.New("lock not held")

	// ErrExpired means that the key has expired or was deleted. It matches ErrNotHeld.
	ErrExpired = fmt.Errorf("%w: its key is gone", ErrNotHeld)

	// ErrStolen means that the key holds another acquisition's token. It matches ErrNotHeld.
	ErrStolen = fmt.Errorf("%w: its key belongs to another acquisition", ErrNotHeld)
)

// isReleaseSettled reports whether the result of a release shows that the lock is no longer held.
func isReleaseSettled(err error) bool {
	return err == nil || errors.Is(err, ErrNotHeld)
}

// opError prefixes err with the operation that failed and the name that it was called with.
func opError(op, name string, err error) error {
	return fmt.Errorf("%s %s: %w", op, quote(name), err)
}

// quote formats a name for an error message, truncating a long one.
func quote(name string) string {
	const maxLen = 128
	if len(name) > maxLen {
		return fmt.Sprintf("%q... (%d bytes)", name[:maxLen], len(name))
	}
	return strconv.Quote(name)
}
