// Package locks is the registry of every chapter's lock. It puts them behind one interface, so
// that a single test, scenario or demo can run against all of them.
//
// [Small04] is chapter 04's lock.go, and [Production04] is its production lock.
package locks

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// Lock is one acquisition of any chapter's lock.
type Lock interface {
	Unlock(ctx context.Context) error
	Key() string
}

// FenceOf returns a lock's fencing token, or 0 if it has none.
func FenceOf(lock Lock) int64 {
	if fenced, ok := lock.(interface{ Fence() int64 }); ok {
		return fenced.Fence()
	}
	return 0
}

// Lease is a Lock that a watchdog renews. Production locks from chapter 04 on implement it.
type Lease interface {
	Lock
	Token() string
	Until() time.Time
	Context() context.Context
	Extend(ctx context.Context, ttl time.Duration) error
}

// Locker is any chapter's Locker.
type Locker interface {
	TryLock(ctx context.Context, key string, ttl time.Duration) (Lock, error)
	Lock(ctx context.Context, key string, ttl time.Duration) (Lock, error)
	Do(ctx context.Context, key string, ttl time.Duration, fn func(context.Context) error) error
}

// Chapter describes one lock package.
type Chapter struct {
	Dir         string // the chapter's folder, such as "03-safe-release"
	Nodes       int    // how many Redis nodes a test should give it
	HasQueue    bool   // whether waiters queue and are notified, instead of only polling
	HasFencing  bool   // whether each acquisition has a fencing token
	IsReentrant bool   // whether a nested call succeeds; see Nested
	IsSmall     bool   // whether this is the chapter's lock.go

	// Open calls the package's New. A single-node lock uses the first node.
	Open func(nodes []redis.UniversalClient, o Options) (Locker, error)
	// WithOwner is the package's WithOwner. Only production lock 05 has one.
	WithOwner func(context.Context) context.Context
	// FromContext is the package's FromContext. Only a production lock has one.
	FromContext func(context.Context) Lock

	// Values for tests of misuse: a nil *Locker, a nil *Lock, and a Lock that was never acquired.
	NilLocker         Locker
	NilLock, ZeroLock Lock

	// The package's sentinel errors. If it cannot tell ErrExpired from ErrStolen, both are
	// ErrNotHeld. A production lock without a watchdog has no ErrLockLost. For a small lock,
	// ErrNotAcquired is its ErrBusy, and the other four are its ErrLost.
	ErrNotAcquired, ErrNotHeld, ErrExpired, ErrStolen, ErrLockLost error
	// ErrReleaseUnconfirmed is nil unless this is a production lock.
	ErrReleaseUnconfirmed error
}

// Number returns the chapter's two-digit number, such as "03".
func (c Chapter) Number() string { return c.Dir[:2] }

// HasProduction reports whether the chapter has a production lock beside its lock.go.
func (c Chapter) HasProduction() bool { return c.Number() >= "03" }

// Name distinguishes a chapter's two locks, as in "03-safe-release/lock.go".
func (c Chapter) Name() string {
	switch {
	case c.IsSmall:
		return c.Dir + "/lock.go"
	case c.HasProduction() && !c.HasQueue:
		return c.Dir + "/production"
	}
	return c.Dir
}

// New is like Open, but if Open fails, it returns a Locker whose methods all return that error.
// Single-node packages report a bad configuration that way, so tests can treat all locks alike.
func (c Chapter) New(o Options, nodes ...redis.UniversalClient) Locker {
	locker, err := c.Open(nodes, o)
	if err != nil {
		return failingLocker{err}
	}
	return locker
}

// failingLocker returns err from every method.
type failingLocker struct{ err error }

func (f failingLocker) TryLock(context.Context, string, time.Duration) (Lock, error) {
	return nil, f.err
}

func (f failingLocker) Lock(context.Context, string, time.Duration) (Lock, error) {
	return nil, f.err
}

func (f failingLocker) Do(
	context.Context, string, time.Duration, func(context.Context) error,
) error {
	return f.err
}
