package watchdog

import (
	"context"
	"errors"
	"time"
)

// minRetryDelay keeps failing renewals from spinning as the deadline approaches.
const minRetryDelay = 10 * time.Millisecond

// startWatchdog creates the holder's context and starts renewing the lease.
func (lock *Lock) startWatchdog(ctx context.Context, ttl time.Duration) {
	parent := newContext(ctx, lock)
	lock.ctx = newLeaseContext(parent, lock.lease.validity(), lock.locker.opts.maxHold)
	lock.lease.watch(lock.ctx.setValidity)
	go lock.renewLoop(ttl)
}

// stopWatchdog cancels the holder's context and waits until renewal has stopped.
func (lock *Lock) stopWatchdog() {
	lock.ctx.stop()
	<-lock.renewDone
}

// renewLoop renews the lease until the lock is released or lost. It also executes calls to Extend,
// so that only one renewal is in progress at a time.
//
// A failed renewal is not a loss, because the key remains until its TTL runs out. The loop retries,
// and leaseContext enforces the deadline.
func (lock *Lock) renewLoop(ttl time.Duration) {
	defer close(lock.renewDone)
	delay := lock.nextRenewal(ttl)
	for {
		select {
		case <-lock.ctx.Done():
			return

		case <-time.After(delay):
			err := lock.renew(lock.ctx, ttl, lock.scheduledTimeout())
			lock.ctx.recordRenewal(err)
			delay = lock.nextRenewal(ttl)
			if errors.As(err, new(timeoutError)) {
				delay = minRetryDelay // the timeout has served as the backoff
			}

		case ext := <-lock.extensions:
			err := lock.renew(ext.ctx, ext.ttl, lock.extensionTimeout(ext.ttl))
			lock.ctx.recordRenewal(err)
			if err == nil || ext.ttl < ttl { // Redis may have applied a shorter TTL despite err
				ttl = ext.ttl
			}
			delay = lock.nextRenewal(ttl)
			ext.result <- err
		}
	}
}

// renew sends one renewal. It uses only the values of ctx, so that a caller who abandons Extend
// does not leave the outcome unknown. The end of the lease cancels it.
func (lock *Lock) renew(ctx context.Context, ttl, timeout time.Duration) error {
	if lock.ctx.Err() != nil {
		return ErrNotHeld
	}
	timeout = min(timeout, time.Until(lock.Until()))
	ctx, cancel := withRequestTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	stop := context.AfterFunc(lock.ctx, cancel)
	defer stop()

	ttl = min(ttl, time.Until(lock.ctx.holdLimit))
	return lock.lease.renew(ctx, ttl)
}

// nextRenewal returns how long to wait before renewing with the given TTL.
func (lock *Lock) nextRenewal(ttl time.Duration) time.Duration {
	opts := &lock.locker.opts
	valid := lock.ctx.validity()
	if valid.reaches(lock.ctx.holdLimit) {
		// The lease cannot grow any more, but a renewal still detects a lost key.
		return opts.renewInterval(ttl)
	}
	return renewalDelay(time.Now(), valid, opts.renewInterval(valid.ttl))
}

// renewalDelay returns the time until the next renewal, which is due one interval after the last
// successful one was sent. If it is overdue, renewals are failing: each retry then waits a third
// of the remaining lease, which spares a struggling Redis but still uses the last moments.
func renewalDelay(now time.Time, valid validity, interval time.Duration) time.Duration {
	if due := valid.start.Add(interval); due.After(now) {
		return due.Sub(now)
	}
	remaining := valid.deadline().Sub(now)
	return max(min(interval, remaining/3), minRetryDelay)
}

// scheduledTimeout returns the timeout of a renewal that the watchdog starts by itself.
func (lock *Lock) scheduledTimeout() time.Duration {
	valid := lock.ctx.validity()
	opts := &lock.locker.opts
	timeout := opts.renewTimeout(valid.ttl)
	// No caller is waiting, so a slow reply also gets the time that would pass before a retry.
	return max(timeout, min(timeout+opts.renewInterval(valid.ttl), time.Until(valid.deadline())/3))
}

// extensionTimeout returns the timeout of a call to Extend. It leaves time for another renewal
// under both the current and the new TTL.
func (lock *Lock) extensionTimeout(ttl time.Duration) time.Duration {
	return lock.locker.opts.renewTimeout(min(ttl, lock.ctx.validity().ttl))
}

// An extension is a call to Extend that renewLoop executes.
type extension struct {
	ctx    context.Context
	ttl    time.Duration
	result chan error // buffered, because the caller may stop waiting
}

// requestExtension passes an extension to renewLoop and waits for the result.
func (lock *Lock) requestExtension(ctx context.Context, ttl time.Duration) error {
	if err := lock.locker.opts.validate(ttl); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	ext := extension{ctx: ctx, ttl: ttl, result: make(chan error, 1)}
	select {
	case lock.extensions <- ext:
	case <-lock.ctx.Done():
		return ErrNotHeld
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-ext.result:
		return err
	case <-ctx.Done():
		return unknownOutcomeError{ctx.Err()}
	}
}
