package renewal

import (
	"context"
	"errors"
	"time"

	"example.com/redislock/internal/lockcore"
)

// A Lease has been acquired, on one Redis or on a quorum, and can be renewed.
type Lease interface {
	lockcore.Acquired
	Renew(ctx context.Context, ttl time.Duration) error // ctx has a deadline
	Validity() lockcore.Validity
	Watch(onChange func(lockcore.Validity))
}

// A Hold is a [lockcore.Hold] with a watchdog. Its methods are safe for concurrent use, and each
// package's Lock documents them. Its zero value is not held.
type Hold struct {
	lockcore.Hold
	opts  *Options
	ctx   *leaseContext
	lease Lease // renewals use it in turn; it is released only after they have stopped

	turn  chan struct{} // held during a renewal; guards the fields below
	timer *time.Timer   // starts the next scheduled renewal
	ttl   time.Duration // of scheduled renewals
}

// Begin starts renewing a lease that call has acquired. The holder's context has the values of ctx.
func (h *Hold) Begin(ctx context.Context, call *lockcore.Call, opts *Options, lease Lease) {
	h.Hold.Begin(call, lease)
	h.opts = opts
	h.lease = lease
	h.ctx = newLeaseContext(ctx, lease.Validity(), opts.maxHold())
	lease.Watch(h.ctx.setValidity)
	h.startWatchdog(call.TTL)
}

// Until returns the lease's current deadline.
func (h *Hold) Until() time.Time { return h.ctx.validity().Deadline() }

// Context returns the holder's context.
func (h *Hold) Context() context.Context { return h.ctx }

// Extend resets the lock's TTL to ttl, which later renewals also use.
func (h *Hold) Extend(ctx context.Context, ttl time.Duration) error {
	if h.lease == nil {
		return lockcore.ErrNotHeld
	}
	err := h.requestExtension(ctx, ttl)
	lockcore.RethrowPanic(err)

	// A loss takes precedence: if ctx is the lock's own context, err is only context.Canceled.
	switch cause := h.ctx.cause(); {
	case errors.Is(cause, lockcore.ErrNotHeld):
		return lockcore.OpError("extend", h.Name(), cause)
	case cause != nil:
		return lockcore.OpError("extend", h.Name(), lockcore.ErrNotHeld)
	case err != nil:
		return lockcore.OpError("extend", h.Name(), err)
	default:
		return nil
	}
}

// Unlock cancels the holder's context, stops the watchdog and releases the lock.
func (h *Hold) Unlock(ctx context.Context) error {
	if h.lease == nil {
		return lockcore.ErrNotHeld
	}
	h.stopWatchdog()
	return h.Hold.Unlock(ctx)
}

// Run calls fn and then unlocks, even if fn panics or calls runtime.Goexit. The context of fn is
// cancelled with ctx, or when the lock is lost.
func (h *Hold) Run(ctx context.Context, fn func(context.Context) error) (err error) {
	defer func() {
		lostErr := h.ctx.cause() // before Unlock, which cancels the context
		err = h.DoError(err, lockcore.JoinErrors(lostErr, h.Unlock(ctx)))
	}()

	workCtx, cancel := newWorkContext(ctx, h.ctx)
	defer cancel() // runs before Unlock, to stop any goroutines that fn has left behind
	return fn(workCtx)
}
