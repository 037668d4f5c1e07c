// This file keeps programs working that import the Locker from this path.
// lock.go does not need it. Its name sorts after lock.go, so go doc prints the comment below last.

// Call [Do] with a lock's name. It is built on [Acquire] and [Release], which take the Redis key.
// Do returns [ErrBusy] if the lock stays held.
//
// Every other name, such as New, Locker and Lock, is deprecated and not part of the lesson. Use
// 03-safe-release/production in their place.
package naivesetnx

import (
	"time"

	"github.com/redis/go-redis/v9"

	deprecated "example.com/redislock/internal/deprecated/01-naive-setnx"
)

// Deprecated: Use Locker in 03-safe-release/production.
type Locker = deprecated.Locker

// Deprecated: Use Lock in 03-safe-release/production.
type Lock = deprecated.Lock

// Deprecated: Use Option in 03-safe-release/production.
type Option = deprecated.Option

var (
	// Deprecated: Use ErrNotAcquired in 03-safe-release/production. It never matches an error of
	// [Do], which returns [ErrBusy].
	ErrNotAcquired = deprecated.ErrNotAcquired

	// Deprecated: Use ErrNotHeld in 03-safe-release/production.
	ErrNotHeld = deprecated.ErrNotHeld
)

// Deprecated: Use New in 03-safe-release/production.
func New(rdb redis.UniversalClient, opts ...Option) *Locker { return deprecated.New(rdb, opts...) }

// Deprecated: Use WithBackoff in 03-safe-release/production.
func WithBackoff(initial, maximum time.Duration) Option {
	return deprecated.WithBackoff(initial, maximum)
}
