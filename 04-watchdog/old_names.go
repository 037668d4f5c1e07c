// This file keeps programs working that import the production lock from this path.
// lock.go does not need it. Its name sorts after lock.go, so go doc prints the comment below last.

// Call [TryLock] or [WaitForLock] with a lock's name and then [Lease.Run], or call [Do], which
// waits and runs. Their errors are [ErrBusy] and [ErrLost]. The algorithm is in [Acquire],
// [Release], [Renew] and [Watch], which take the Redis key.
//
// Every other name, such as New, Locker and Lock, is deprecated and not part of the lesson. Those
// names belong to the chapter's production package.
package watchdog

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	production "example.com/redislock/04-watchdog/production"
)

// Deprecated: Use [production.Locker].
type Locker = production.Locker

// Deprecated: Use [production.Lock].
type Lock = production.Lock

// Deprecated: Use [production.Option].
type Option = production.Option

var (
	// Deprecated: Use [production.ErrNotAcquired]. It never matches an error of [Do] or [TryLock],
	// which return [ErrBusy].
	ErrNotAcquired = production.ErrNotAcquired

	// Deprecated: Use [production.ErrNotHeld].
	ErrNotHeld = production.ErrNotHeld

	// Deprecated: Use [production.ErrExpired].
	ErrExpired = production.ErrExpired

	// Deprecated: Use [production.ErrStolen].
	ErrStolen = production.ErrStolen

	// Deprecated: Use [production.ErrReleaseUnconfirmed].
	ErrReleaseUnconfirmed = production.ErrReleaseUnconfirmed

	// Deprecated: Use [production.ErrLockLost]. It never matches an error of [Do] or a [Lease],
	// which return [ErrLost].
	ErrLockLost = production.ErrLockLost
)

// Deprecated: Use [production.New].
func New(rdb redis.UniversalClient, opts ...Option) *Locker { return production.New(rdb, opts...) }

// Deprecated: Use [production.FromContext].
func FromContext(ctx context.Context) *Lock { return production.FromContext(ctx) }

// Deprecated: Use [production.WithBackoff].
func WithBackoff(initial, maximum time.Duration) Option {
	return production.WithBackoff(initial, maximum)
}

// Deprecated: Use [production.WithHolder].
func WithHolder(name string) Option { return production.WithHolder(name) }

// Deprecated: Use [production.WithKeyPrefix].
func WithKeyPrefix(prefix string) Option { return production.WithKeyPrefix(prefix) }

// Deprecated: Use [production.WithMaxHold].
func WithMaxHold(d time.Duration) Option { return production.WithMaxHold(d) }

// Deprecated: Use [production.WithPatience].
func WithPatience(d time.Duration) Option { return production.WithPatience(d) }

// Deprecated: Use [production.WithRenewEvery].
func WithRenewEvery(d time.Duration) Option { return production.WithRenewEvery(d) }

// Deprecated: Use [production.WithRequestTimeout].
func WithRequestTimeout(d time.Duration) Option { return production.WithRequestTimeout(d) }
