package renewal

import (
	"context"
	"errors"
	"time"

	"example.com/redislock/internal/lockcore"
)

// minRetryDelay keeps failing renewals from spinning as the deadline approaches.
const minRetryDelay = 10 * time.Millisecond

// stopWatchdog cancels the holder's context and waits until renewal has stopped.
func (h *Hold) stopWatchdog() {
	h.ctx.stop()
	<-h.renewDone
}

// renewLoop renews the lease until the lock is released or lost. It also executes calls to Extend,
// so that only one renewal is in progress at a time.
//
// A failed renewal is not a loss, because the key remains until its TTL runs out. The loop retries,
// and leaseContext enforces the deadline.
func (h *Hold) renewLoop(ttl time.Duration) {
	defer close(h.renewDone)
	delay := h.nextRenewal(ttl)
	for {
		select {
		case <-h.ctx.Done():
			return

		case <-time.After(delay):
			err := h.renew(h.ctx, ttl, h.opts.scheduledTimeout(h.ctx.validity()))
			h.ctx.recordRenewal(err)
			delay = h.nextRenewal(ttl)
			if errors.As(err, new(lockcore.TimeoutError)) {
				delay = minRetryDelay // the timeout has served as the backoff
			}

		case ext := <-h.extensions:
			err := h.renew(ext.ctx, ext.ttl, h.extensionTimeout(ext.ttl))
			h.ctx.recordRenewal(err)
			if err == nil || ext.ttl < ttl { // Redis may have applied a shorter TTL despite err
				ttl = ext.ttl
			}
			delay = h.nextRenewal(ttl)
			ext.result <- err
		}
	}
}

// renew sends one renewal. It uses only the values of ctx, so that a caller who abandons Extend
// does not leave the outcome unknown. The end of the lease cancels it.
func (h *Hold) renew(ctx context.Context, ttl, timeout time.Duration) error {
	if h.ctx.Err() != nil {
		return lockcore.ErrNotHeld
	}
	timeout = min(timeout, time.Until(h.Until()))
	ctx, cancel := lockcore.WithRequestTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	stop := context.AfterFunc(h.ctx, cancel)
	defer stop()

	ttl = min(ttl, time.Until(h.ctx.holdLimit))
	return h.lease.Renew(ctx, ttl)
}

// nextRenewal returns how long to wait before renewing with the given TTL.
func (h *Hold) nextRenewal(ttl time.Duration) time.Duration {
	valid := h.ctx.validity()
	if valid.Reaches(h.ctx.holdLimit) {
		// The lease cannot grow any more, but a renewal still detects a lost key.
		return h.opts.renewInterval(ttl)
	}
	return renewalDelay(time.Now(), valid, h.opts.renewInterval(valid.TTL))
}

// renewalDelay returns the time until the next renewal, which is due one interval after the last
// successful one was sent. If it is overdue, renewals are failing: each retry then waits a third
// of the remaining lease, which spares a struggling Redis but still uses the last moments.
func renewalDelay(now time.Time, valid lockcore.Validity, interval time.Duration) time.Duration {
	if due := valid.Start.Add(interval); due.After(now) {
		return due.Sub(now)
	}
	remaining := valid.Deadline().Sub(now)
	return max(min(interval, remaining/3), minRetryDelay)
}

// extensionTimeout returns the timeout of a call to Extend. It leaves time for another renewal
// under both the current and the new TTL.
func (h *Hold) extensionTimeout(ttl time.Duration) time.Duration {
	return h.opts.renewTimeout(min(ttl, h.ctx.validity().TTL))
}

// An extension is a call to Extend that renewLoop executes.
type extension struct {
	ctx    context.Context
	ttl    time.Duration
	result chan error // buffered, because the caller may stop waiting
}

// requestExtension passes an extension to renewLoop and waits for the result.
func (h *Hold) requestExtension(ctx context.Context, ttl time.Duration) error {
	if err := h.opts.Validate(ttl); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	ext := extension{ctx: ctx, ttl: ttl, result: make(chan error, 1)}
	select {
	case h.extensions <- ext:
	case <-h.ctx.Done():
		return lockcore.ErrNotHeld
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-ext.result:
		return err
	case <-ctx.Done():
		return lockcore.MarkUnknownOutcome(ctx.Err())
	}
}
