package naivesetnx

import (
	"context"
	"time"
)

// unlockTimeout bounds the release of a lock.
const unlockTimeout = 2 * time.Second

// A Lock is one acquisition of a lock. Its methods are safe for concurrent use.
type Lock struct {
	locker *Locker
	name   string
}

// Key returns the name under which the lock was acquired, without the Redis key's prefix.
func (lock *Lock) Key() string { return lock.name }

// Unlock releases the lock. It returns [ErrNotHeld] if there was no key to delete.
// After a Redis or context error the key may still exist, and Unlock may be called again.
// On a nil or zero Lock it returns [ErrNotHeld].
//
// The release has its own timeout of two seconds and is sent even if ctx is already done, so that
// a deferred Unlock works after a cancelled request.
func (lock *Lock) Unlock(ctx context.Context) error {
	if lock == nil || lock.locker == nil {
		return ErrNotHeld
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockTimeout)
	defer cancel()

	err := lock.release(ctx)
	if !isReleaseSettled(err) {
		return opError("unlock", lock.name, withContextError(ctx, err))
	}
	return err
}

// release deletes the key.
func (lock *Lock) release(ctx context.Context) error {
	rdb := lock.locker.rdb
	key := lock.locker.redisKey(lock.name)

	// Deliberate bug: every holder stores the same value, so this may be another client's key.
	deleted, err := rdb.Del(ctx, key).Result()
	if err != nil {
		return err
	}
	if deleted == 0 {
		return ErrNotHeld
	}
	return nil
}
