package contract

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
)

// handle is an acquired lock.
type handle struct {
	locks.Lease // nil before chapter 04, where only Unlock is available

	raw      locks.Lock
	t        *fixture
	redisKey string
	value    string // the key's value right after the acquisition
}

// Unlock releases the lock. After a definite result the key must be gone; otherwise it may remain.
func (h *handle) Unlock(ctx context.Context) error {
	h.t.replaceExpected(h.redisKey, h.value, anyValue)
	err := h.raw.Unlock(ctx)
	if err == nil || errors.Is(err, h.t.ErrNotHeld) || errors.Is(err, h.t.ErrReleaseUnconfirmed) {
		h.t.replaceExpected(h.redisKey, anyValue, noKey)
	}
	return err
}

// remaining returns the time until the holder's deadline.
func (h *handle) remaining() time.Duration { return time.Until(h.Until()) }

// cause returns why the lock's context was cancelled, or nil while the lock is held.
func (h *handle) cause() error { return context.Cause(h.Context()) }

// tokenOf returns the result of the lock's Token method.
func tokenOf(t *fixture, lock locks.Lock) string {
	withToken, ok := lock.(interface{ Token() string })
	require.True(t, ok, "%T has no Token method", lock)
	return withToken.Token()
}

// storedToken extracts the token from a key's value. Chapter 05 stores "owner,token".
func storedToken(value string) string {
	return value[strings.LastIndexByte(value, ',')+1:]
}
