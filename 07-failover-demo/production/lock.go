package failover

import (
	"context"
	"time"

	"example.com/redislock/internal/lockcore"
	"example.com/redislock/internal/lockcore/renewal"
)

// A Lock is one acquisition of a lock. Its methods are safe for concurrent use.
type Lock struct {
	hold  renewal.Hold
	fence int64
}

// Key returns the name under which the lock was acquired, without the Redis key's prefix.
func (lock *Lock) Key() string { return lock.hold.Name() }

// Token returns the unique value that identifies this acquisition in Redis.
func (lock *Lock) Token() string { return lock.hold.Token() }

// Until returns the lease's current deadline: the time at which the holder must stop unless the
// lease is renewed. The key expires slightly later.
func (lock *Lock) Until() time.Time { return lock.hold.Until() }

// Context returns the context in which to run the critical section. It is cancelled by
// [Lock.Unlock], and with a cause that matches [ErrLockLost] when the lock is lost or the lease
// reaches its deadline.
//
// It has the values of the context that acquired the lock, but not its deadline or cancellation.
func (lock *Lock) Context() context.Context { return lock.hold.Context() }

// Extend resets the lock's TTL to ttl, which later renewals also use. It returns an error that
// matches [ErrNotHeld] if the lock has been lost or released. It first waits for any renewal that
// is in progress, which without a reply can take a third of the remaining lease.
//
// A shorter TTL takes effect as soon as it is sent, because Redis may apply it; a longer one
// only when Redis confirms it. Always check [Lock.Until] afterwards. The deadline may be earlier
// than requested, because of [WithMaxHold], or because an earlier command to shorten the TTL got no
// reply and could still be executed.
func (lock *Lock) Extend(ctx context.Context, ttl time.Duration) error {
	if lock == nil {
		return ErrNotHeld
	}
	return lock.hold.Extend(ctx, ttl)
}

// Unlock cancels the lock's context, stops the watchdog and releases the lock. It returns
// [ErrExpired] or [ErrStolen] if the lock had been lost, and [ErrReleaseUnconfirmed] if it may
// have been.
// After a Redis or context error the key may still exist, and Unlock may be called again. If the
// error is a timeout or an outage, the release is also retried in the background, for about 20 s.
// After any other result, and on a nil or zero Lock, further calls return [ErrNotHeld].
//
// The release has its own timeout of two seconds and is sent even if ctx is already done, so that
// a deferred Unlock works after a cancelled request.
// If ctx is cancelled during the call, Unlock returns early while the release continues, and the
// next call reports its result.
func (lock *Lock) Unlock(ctx context.Context) error {
	if lock == nil {
		return ErrNotHeld
	}
	return lock.hold.Unlock(ctx)
}

// FromContext returns the Lock that ctx carries, for example inside [Locker.Do], or nil.
// Do releases its lock itself, so do not unlock it during the work.
func FromContext(ctx context.Context) *Lock { return lockcore.FromContext[Lock](ctx) }
