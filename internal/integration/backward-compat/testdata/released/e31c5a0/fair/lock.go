package fair

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

const (
	unlockTime  = 2 * time.Second       // for an Unlock, and for the clean-up after a failed attempt
	unlockGrace = 50 * time.Millisecond // for the answer to an Unlock whose ctx has just ended
)

// Lock is one acquisition. Its methods are safe for concurrent use.
type Lock struct {
	locker     *Locker
	key, token string
	lease      *lease
	ctx        *leaseContext

	keeper     *time.Timer    // starts keep when the first renewal is due
	extensions chan extension // from Extend to keep
	kept       chan struct{}  // closed when nobody renews the lease any more

	turn chan struct{} // lets one Unlock at a time free the lease
	told atomic.Bool   // an Unlock has returned Redis' answer
}

// attempt asks for the lock once, for as long as a request may take.
func (l *Locker) attempt(ctx context.Context, key string, ttl time.Duration, pauses *backoff) (*Lock, error) {
	token, err := l.namedToken()
	if err != nil {
		return nil, err
	}
	lock := &Lock{locker: l, key: key, token: token, lease: newLease(l.rdb, key, token, l.pauses)}
	if err := lock.lease.take(ctx, l.attemptTime(ttl), ttl, pauses); errors.Is(err, ErrNotAcquired) {
		return nil, err
	} else if err != nil {
		err = fmt.Errorf("lock %q: %w", key, withContextError(ctx, err))
		if errors.As(err, new(uncertain)) {
			err = fmt.Errorf("%w; the lock may stay taken for up to %v", err, ttl)
		}
		return nil, err
	}
	lock.extensions, lock.kept, lock.turn = make(chan extension), make(chan struct{}), make(chan struct{}, 1)
	lock.hold(ctx)
	return lock, nil
}

// Unlock frees the lock, after it has ended the renewal. It returns nil if this acquisition owned the key until now,
// ErrExpired or ErrStolen if it no longer did, and a Redis or context error if the outcome is unknown: then it may be
// called again. It works on a ctx that is done, for "defer lock.Unlock(ctx)", within two seconds of its own; if ctx ends
// meanwhile, Unlock returns soon and the request goes on: the next call says how it ended. Once a call has returned nil
// or ErrNotHeld, each further one, like a call on a Lock that is nil or zero, returns ErrNotHeld and sends nothing.
func (lock *Lock) Unlock(ctx context.Context) error {
	if lock == nil || lock.locker == nil {
		return ErrNotHeld
	}
	lock.ctx.end(nil)
	if lock.keeper.Stop() {
		close(lock.kept)
	}
	<-lock.kept // now nobody renews any more

	if ctx.Done() == nil || ctx.Err() != nil { // a ctx that never ends, or has ended already, sets no limit
		return lock.tell(lock.free(ctx))
	}
	freed := inBackground(func() error { return lock.free(ctx) })
	select {
	case err := <-freed:
		return lock.tell(err)
	case <-ctx.Done():
	}
	select {
	case err := <-freed:
		return lock.tell(err)
	case <-time.After(unlockGrace):
		return fmt.Errorf("unlock %q: outcome unknown: %w", lock.key, ctx.Err())
	}
}

// free frees the lease, also if ctx ends.
func (lock *Lock) free(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockTime)
	defer cancel()
	select {
	case lock.turn <- struct{}{}:
		defer func() { <-lock.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	return lock.lease.free(ctx)
}

// tell gives the answer of Redis to one caller, the first that is still there when it comes.
func (lock *Lock) tell(err error) error {
	rethrowPanic(err)
	switch {
	case err != nil && !errors.Is(err, ErrNotHeld):
		return fmt.Errorf("unlock %q: %w", lock.key, err)
	case lock.told.Swap(true):
		return ErrNotHeld
	}
	return err
}

// Key returns the name of the resource, as the caller gave it.
func (lock *Lock) Key() string { return lock.key }

// Token returns the random value that marks the key as this acquisition's.
func (lock *Lock) Token() string { return lock.token }
