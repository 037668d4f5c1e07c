// This file keeps programs working that import the Locker from this path.
// It is not part of the lesson, and lock.go does not need it.

package setnxpx

import (
	"time"

	"github.com/redis/go-redis/v9"

	deprecated "example.com/redislock/internal/deprecated/02-set-nx-px"
)

// Deprecated: Use Locker in 03-safe-release/production.
type Locker = deprecated.Locker

// Deprecated: Use Lock in 03-safe-release/production.
type Lock = deprecated.Lock

// Deprecated: Use Option in 03-safe-release/production.
type Option = deprecated.Option

// Deprecated: Use ErrNotAcquired in 03-safe-release/production.
var ErrNotAcquired = deprecated.ErrNotAcquired

// Deprecated: Use ErrNotHeld in 03-safe-release/production.
var ErrNotHeld = deprecated.ErrNotHeld

// Deprecated: Use ErrExpired in 03-safe-release/production.
var ErrExpired = deprecated.ErrExpired

// Deprecated: Use ErrStolen in 03-safe-release/production.
var ErrStolen = deprecated.ErrStolen

// Deprecated: Use New in 03-safe-release/production.
func New(rdb redis.UniversalClient, opts ...Option) *Locker { return deprecated.New(rdb, opts...) }

// Deprecated: Use WithBackoff in 03-safe-release/production.
func WithBackoff(initial, maximum time.Duration) Option {
	return deprecated.WithBackoff(initial, maximum)
}
