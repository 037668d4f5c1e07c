package fair

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// leaseContext is the context of whoever holds the lock. It ends with the lease.
type leaseContext struct {
	context.Context
	end     context.CancelCauseFunc
	lease   *lease
	holdEnd time.Time
	maxHold time.Duration
	trouble atomic.Pointer[error]    // why the last renewal failed
	over    atomic.Pointer[validity] // what the lease was worth when the holder was told that it is lost
}

// hold starts the lease of a key that Redis has granted. The caller's ctx bounded the waiting: the holder gets only its values.
func (lock *Lock) hold(ctx context.Context) {
	valid, longest := lock.lease.validity(), lock.locker.maxHold
	lock.ctx = &leaseContext{lease: lock.lease, maxHold: longest, holdEnd: valid.start.Add(longest)}
	lock.ctx.Context, lock.ctx.end = context.WithCancelCause(lock.into(context.WithoutCancel(ctx)))
	first := extension{ctx: lock.ctx, ttl: valid.ttl}
	lock.keeper = time.AfterFunc(time.Until(lock.nextRenewal()), func() { lock.keep(first) }) // most locks are free again by then
}

// Err ends the context if the lease is over: after a freeze the holder may ask before any timer has run.
func (c *leaseContext) Err() error {
	if err := c.Context.Err(); err != nil {
		return err
	}
	if valid := c.lease.validity(); !time.Now().Before(valid.until()) {
		c.over.Store(&valid)
		c.end(fmt.Errorf("%w: %w", ErrLockLost, c.reason(valid)))
	}
	return c.Context.Err()
}

// renewed notes what has come of a renewal.
func (c *leaseContext) renewed(err error) {
	if err == nil {
		c.trouble.Store(nil)
	} else if c.Err() == nil {
		c.trouble.Store(&err)
	}
}

// reason says why the lease was not renewed.
func (c *leaseContext) reason(valid validity) error {
	trouble := c.trouble.Load()
	switch {
	case valid.lost != nil:
		return valid.lost
	case trouble != nil:
		return fmt.Errorf("not renewed in time: %w", *trouble)
	case valid.start.Add(valid.ttl + time.Millisecond).After(c.holdEnd):
		return fmt.Errorf("held for the longest time allowed, %v", c.maxHold)
	}
	return errors.New("not renewed in time, though no request has failed: this process may have stood still")
}

// Until returns when the lease ends, by this process's clock, unless it is renewed before. The key lives longer than that,
// unless Unlock has freed it.
func (lock *Lock) Until() time.Time {
	if over := lock.ctx.over.Load(); over != nil {
		return over.until() // and no answer that comes late revives it
	}
	return lock.lease.validity().until()
}

// Context ends when the lease does: with a cause that matches ErrLockLost if the lease is lost or can't be guaranteed any
// longer, and with context.Canceled after Unlock. Work under the lock should run under this context. It has
// the values of the ctx with which the lock was acquired, and neither its deadline nor its cancellation. FromContext finds the lock
// in it.
func (lock *Lock) Context() context.Context { return lock.ctx }

// Do runs fn while it holds the lock, and unlocks when fn returns, panics or calls runtime.Goexit. The context of fn
// has the values of ctx, and ends with ctx or with the lease, for the cause of whichever is first. FromContext finds the lock in it.
// Do returns fn's error and Unlock's, joined, and ErrLockLost if fn's context told it so: a loss that only Unlock finds is ErrNotHeld.
func (l *Locker) Do(ctx context.Context, key string, ttl time.Duration, fn func(context.Context) error) (err error) {
	lock, err := l.Lock(ctx, key, ttl)
	if err != nil {
		return err
	}
	w := work{lease: lock.ctx}
	w.Context, w.end = context.WithCancelCause(lock.into(ctx))
	defer func() { err = lock.report(err, context.Cause(lock.ctx), lock.Unlock(ctx)) }()
	defer context.AfterFunc(lock.ctx, func() { _ = w.Err() })()
	defer w.end(nil) // before the key is free: fn may have left somebody at work
	return fn(w)
}

// work is a context that ends with the lease, too.
type work struct {
	context.Context
	end   context.CancelCauseFunc
	lease *leaseContext
}

func (w work) Err() error {
	if w.lease.Err() != nil {
		w.end(context.Cause(w.lease))
	}
	return w.Context.Err()
}

// Extend makes the lease last for ttl from now, which may be shorter than before; later renewals use the same ttl. It
// returns ErrNotHeld if the lease is lost, and a Redis error if the outcome is unknown. A shorter ttl counts at once, and a
// longer one when Redis has confirmed it. After that, Until says how long the lease lasts: less than ttl if WithMaxHold
// ends it before, or if the outcome of a shorter request is unknown.
func (lock *Lock) Extend(ctx context.Context, ttl time.Duration) error {
	if lock == nil || lock.locker == nil {
		return ErrNotHeld
	}
	err := lock.locker.check(ctx, lock.key, ttl)
	if err == nil {
		err = lock.extend(extension{ctx, ttl, make(chan error, 1)})
	}
	if lock.ctx.Err() != nil { // ctx may be the lock's own, and then err only says "canceled"
		if err = context.Cause(lock.ctx); !errors.Is(err, ErrNotHeld) {
			err = ErrNotHeld
		}
	}
	if err != nil {
		return fmt.Errorf("extend %q: %w", lock.key, err)
	}
	return nil
}

// extension is a renewal. If an Extend has asked for it, somebody waits for the result.
type extension struct {
	ctx    context.Context
	ttl    time.Duration
	result chan error
}

func (e extension) byExtend() bool { return e.result != nil }

// extend hands the extension to keep, which does one thing at a time, and waits for the result.
func (lock *Lock) extend(e extension) error {
	if lock.keeper.Stop() {
		go lock.keep(e)
	} else {
		select {
		case lock.extensions <- e:
		case <-lock.ctx.Done():
		case <-e.ctx.Done():
		}
	}
	select {
	case err := <-e.result:
		rethrowPanic(err)
		return err
	case <-lock.ctx.Done():
		return ErrNotHeld
	case <-e.ctx.Done():
		return e.ctx.Err()
	}
}
