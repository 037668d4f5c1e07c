package renewal

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"example.com/redislock/internal/lockcore"
)

// leaseContext is the holder's context. One timer cancels it at the lease's deadline. That timer
// does no I/O, so a blocked renewal cannot delay it.
type leaseContext struct {
	context.Context
	cancel    context.CancelCauseFunc
	maxHold   time.Duration
	holdLimit time.Time // when maxHold is reached

	mu       sync.Mutex        // guards the fields below
	valid    lockcore.Validity // no longer changes once the context is cancelled
	timer    *time.Timer
	renewErr error // the result of the last renewal
}

// newLeaseContext returns a context that has the values of parent and lasts as long as the lease.
func newLeaseContext(
	parent context.Context, valid lockcore.Validity, maxHold time.Duration,
) *leaseContext {
	c := &leaseContext{maxHold: maxHold, holdLimit: valid.Start.Add(maxHold), valid: valid}
	c.Context, c.cancel = context.WithCancelCause(context.WithoutCancel(parent))
	c.timer = time.AfterFunc(time.Until(valid.Deadline()), c.cancelIfExpired)
	return c
}

// Done checks the clock first: after a pause of the process, the holder may run before the timer.
func (c *leaseContext) Done() <-chan struct{} {
	c.cancelIfExpired()
	return c.Context.Done()
}

// Err checks the clock first, as Done does.
func (c *leaseContext) Err() error {
	c.cancelIfExpired()
	return c.Context.Err()
}

// cause is like context.Cause, but checks the clock first, as Done does.
func (c *leaseContext) cause() error {
	c.cancelIfExpired()
	return context.Cause(c.Context)
}

// String keeps package fmt from reading the fields without the mutex.
func (c *leaseContext) String() string { return fmt.Sprint(c.Context) }

func (c *leaseContext) validity() lockcore.Validity {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.valid
}

// setValidity moves the deadline. It does not revive a context that has been cancelled.
func (c *leaseContext) setValidity(v lockcore.Validity) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Context.Err() != nil {
		return
	}
	c.valid = v
	c.timer.Reset(time.Until(v.Deadline()))
}

// recordRenewal stores the result of a renewal, to explain a later loss.
func (c *leaseContext) recordRenewal(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.renewErr = err
}

// stop cancels the context. It reports a loss only if the deadline has already passed.
func (c *leaseContext) stop() {
	c.cancelIfExpired()

	c.mu.Lock()
	defer c.mu.Unlock()
	c.timer.Stop()
	c.cancel(nil)
}

func (c *leaseContext) cancelIfExpired() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Context.Err() != nil || time.Now().Before(c.valid.Deadline()) {
		return
	}
	c.cancel(fmt.Errorf("%w: %w", lockcore.ErrLockLost, c.lossReason()))
}

// lossReason explains why the lease has reached its deadline. The caller holds c.mu.
func (c *leaseContext) lossReason() error {
	switch {
	case c.valid.LossErr != nil:
		return c.valid.LossErr
	case c.valid.Reaches(c.holdLimit):
		// Monitors match the words "longest time allowed".
		return fmt.Errorf("held for the longest time allowed, %v", c.maxHold)
	case c.renewErr != nil:
		return fmt.Errorf("not renewed in time: %w", c.renewErr)
	default:
		return errors.New("not renewed in time, although no renewal failed: " +
			"the process may have been paused")
	}
}

// workContext is the context of Do's function. It is cancelled with its parent or with the lease,
// and checks the clock in the same way as leaseContext.
type workContext struct {
	context.Context
	cancel   context.CancelCauseFunc
	leaseCtx *leaseContext
}

func newWorkContext(parent context.Context, leaseCtx *leaseContext) (context.Context, func()) {
	c := &workContext{leaseCtx: leaseCtx}
	c.Context, c.cancel = context.WithCancelCause(parent)
	stop := context.AfterFunc(leaseCtx, c.cancelIfLeaseEnded)
	return c, func() {
		stop()
		c.cancel(nil)
	}
}

func (c *workContext) Done() <-chan struct{} {
	c.cancelIfLeaseEnded()
	return c.Context.Done()
}

func (c *workContext) Err() error {
	c.cancelIfLeaseEnded()
	return c.Context.Err()
}

func (c *workContext) cancelIfLeaseEnded() {
	if cause := c.leaseCtx.cause(); cause != nil {
		c.cancel(cause)
	}
}
