package renewal

import (
	"context"
	"errors"
	"time"

	"example.com/redislock/internal/lockcore"
)

// minRetryDelay keeps failing renewals from spinning as the deadline approaches.
const minRetryDelay = 10 * time.Millisecond

// startWatchdog schedules the first renewal. Between renewals, a lock has no goroutine.
func (h *Hold) startWatchdog(ttl time.Duration) {
	h.turn = make(chan struct{}, 1)
	h.turn <- struct{}{} // the timer can fire before it has been assigned
	defer h.endTurn()
	h.ttl = ttl
	h.timer = time.AfterFunc(h.nextRenewal(), h.renewOnSchedule)
}

// stopWatchdog cancels the holder's context and waits until renewal has stopped.
func (h *Hold) stopWatchdog() {
	h.ctx.stop()
	h.turn <- struct{}{}
	defer h.endTurn()
	h.timer.Stop()
}

func (h *Hold) endTurn() { <-h.turn }

// renewOnSchedule renews the lease and schedules the next renewal.
//
// A failed renewal is not a loss, because the key remains until its TTL runs out. It is retried,
// and leaseContext enforces the deadline.
func (h *Hold) renewOnSchedule() {
	h.turn <- struct{}{}
	defer h.endTurn()

	err := h.renew(h.ctx, h.ttl, h.opts.scheduledTimeout(h.ctx.validity()))
	h.ctx.recordRenewal(err)
	if errors.As(err, new(lockcore.TimeoutError)) {
		h.schedule(minRetryDelay) // the timeout has served as the backoff
		return
	}
	h.schedule(h.nextRenewal())
}

// schedule sets the timer, unless the lock has been released or lost.
func (h *Hold) schedule(delay time.Duration) {
	if h.ctx.Err() == nil {
		h.timer.Reset(delay)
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

// nextRenewal returns how long to wait before the next scheduled renewal.
func (h *Hold) nextRenewal() time.Duration {
	valid := h.ctx.validity()
	if valid.Reaches(h.ctx.holdLimit) {
		// The lease cannot grow any more, but a renewal still detects a lost key.
		return h.opts.renewInterval(h.ttl)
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

// requestExtension waits for its turn and extends the lease. That runs in a goroutine, because it
// must finish even if the caller stops waiting.
func (h *Hold) requestExtension(ctx context.Context, ttl time.Duration) error {
	if err := h.opts.Validate(ttl); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case h.turn <- struct{}{}:
	case <-h.ctx.Done():
		return lockcore.ErrNotHeld
	case <-ctx.Done():
		return ctx.Err()
	}
	result := make(chan error, 1)
	go func() {
		defer h.endTurn()
		result <- h.extend(ctx, ttl)
	}()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return lockcore.MarkUnknownOutcome(ctx.Err())
	}
}

// extend renews the lease with a new TTL, in place of the next scheduled renewal.
func (h *Hold) extend(ctx context.Context, ttl time.Duration) error {
	h.timer.Stop()
	// The timeout leaves time for another renewal under both the current and the new TTL.
	timeout := h.opts.renewTimeout(min(ttl, h.ctx.validity().TTL))
	err := h.renew(ctx, ttl, timeout)
	h.ctx.recordRenewal(err)
	if err == nil || ttl < h.ttl { // Redis may have applied a shorter TTL despite err
		h.ttl = ttl
	}
	h.schedule(h.nextRenewal())
	return err
}
