// Package coretest has the tests that all production locks share. Only their tests import it.
//
// The tests use only a lock's exported API and miniredis, an in-process Redis, so the same
// techniques work for any lock. Keys in miniredis expire only when a test calls FastForward,
// SetError simulates an outage, and a go-redis hook injects a fault at an exact command (see
// [Intercept]).
package coretest

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

// The lock that the tests acquire, and their timing.
const (
	Name = "order:1"
	Key  = "lock:order:1"
	TTL  = 30 * time.Second

	WaitFor = 20 * time.Second // generous, because only a failing test waits this long
	Tick    = time.Millisecond
)

// Lock is a package's *Lock.
type Lock interface {
	Key() string
	Token() string
	Unlock(ctx context.Context) error
}

// Locker is a package's *Locker.
type Locker[L Lock] interface {
	TryLock(ctx context.Context, name string, ttl time.Duration) (L, error)
	Lock(ctx context.Context, name string, ttl time.Duration) (L, error)
	Do(ctx context.Context, name string, ttl time.Duration, fn func(context.Context) error) error
}

// A Suite holds the functions of the package under test. K is its *Locker, L its *Lock, and O its
// Option.
type Suite[K Locker[L], L Lock, O any] struct {
	New           func([]redis.UniversalClient, ...O) (K, error)
	FromContext   func(context.Context) L
	WithBackoff   func(initial, maximum time.Duration) O
	WithPatience  func(time.Duration) O
	WithMaxWait   func(time.Duration) O
	WithHolder    func(string) O
	WithKeyPrefix func(string) O

	// Only a lock with a watchdog has these.
	WithRenewEvery     func(time.Duration) O
	WithRequestTimeout func(time.Duration) O
	WithMaxHold        func(time.Duration) O
}

// OneNode adapts the New function of a lock on a single Redis.
func OneNode[K, O any](
	newLocker func(redis.UniversalClient, ...O) K,
) func([]redis.UniversalClient, ...O) (K, error) {
	return func(nodes []redis.UniversalClient, opts ...O) (K, error) {
		return newLocker(nodes[0], opts...), nil
	}
}

// NewQuorumLocker returns a Locker whose timeouts tolerate a loaded test machine.
func (s Suite[K, L, O]) NewQuorumLocker(t *testing.T, nodes []redis.UniversalClient, opts ...O) K {
	t.Helper()
	defaults := []O{s.WithPatience(WaitFor)}
	if s.WithRequestTimeout != nil {
		defaults = append(defaults, s.WithRequestTimeout(TTL/2))
	}
	locker, err := s.New(nodes, append(defaults, opts...)...)
	require.NoError(t, err)
	return locker
}

// NewLocker is like NewQuorumLocker, for a single node.
func (s Suite[K, L, O]) NewLocker(t *testing.T, client *redis.Client, opts ...O) K {
	t.Helper()
	return s.NewQuorumLocker(t, []redis.UniversalClient{client}, opts...)
}

// MustLock acquires the lock until the end of the test.
func (s Suite[K, L, O]) MustLock(t *testing.T, locker K) L {
	t.Helper()
	lock, err := locker.TryLock(t.Context(), Name, TTL)
	require.NoError(t, err)
	t.Cleanup(func() { _ = lock.Unlock(context.Background()) })
	return lock
}
