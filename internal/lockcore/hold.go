package lockcore

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

// UnlockTimeout bounds the release of a lock.
const UnlockTimeout = 2 * time.Second

// UnlockGrace is how long a call still waits for a release after its context is done.
const UnlockGrace = 50 * time.Millisecond

// Acquired is a lease that has been acquired, on one Redis or on a quorum.
type Acquired interface {
	Token() string
	Release(ctx context.Context) error // ctx has a deadline
}

// A Hold is the part that every package's Lock has. Its zero value is not held.
type Hold struct {
	name     string
	token    string
	lease    Acquired
	blocking bool        // see Options.Blocking
	reported atomic.Bool // an Unlock call has returned a definite result
}

// Begin initializes the hold of a lease that call has acquired.
func (h *Hold) Begin(call *Call, lease Acquired) {
	*h = Hold{name: call.name, token: lease.Token(), lease: lease, blocking: call.Options.Blocking}
}

// Name returns the lock's name.
func (h *Hold) Name() string { return h.name }

// Token returns the value that identifies the acquisition.
func (h *Hold) Token() string { return h.token }

// Unlock releases the lock. It returns a definite result once, and ErrNotHeld from then on.
func (h *Hold) Unlock(ctx context.Context) error {
	if h.lease == nil {
		return ErrNotHeld
	}
	err := h.awaitRelease(ctx)
	if !IsReleaseSettled(err) {
		RethrowPanic(err)
		return OpError("unlock", h.name, err)
	}
	if alreadyReported := h.reported.Swap(true); alreadyReported {
		return ErrNotHeld
	}
	return err
}

// awaitRelease releases the lock. Unless the hold is blocking, it stops waiting for the result if
// ctx is cancelled meanwhile.
func (h *Hold) awaitRelease(ctx context.Context) error {
	if h.blocking || ctx.Done() == nil || ctx.Err() != nil {
		return h.release(ctx) // there is no future cancellation to watch for
	}
	result := make(chan error, 1)
	go func() { result <- h.release(ctx) }()

	select {
	case err := <-result:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-result:
		return err
	case <-time.After(UnlockGrace):
		return unknownOutcomeError{ctx.Err()}
	}
}

// release deletes the key if it holds this acquisition's token.
func (h *Hold) release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), UnlockTimeout)
	defer cancel()
	return h.lease.Release(ctx)
}

// DoError returns the result of Do, given the errors of its function and of the lock.
func (h *Hold) DoError(workErr, lockErr error) error {
	if lockErr == nil {
		return workErr
	}
	err := JoinErrors(workErr, lockErr)
	return fmt.Errorf("lock %s with token %s: %w", Quote(h.name), h.token, err)
}

// NewContext returns a copy of ctx that carries a package's lock. The key is a nil pointer of the
// lock's type. So each package finds only its own locks, and a wrapper in another package, such as
// a metrics decorator, can set the value too.
func NewContext[Lock any](ctx context.Context, lock *Lock) context.Context {
	return context.WithValue(ctx, (*Lock)(nil), lock)
}

// FromContext returns the lock of that type that ctx carries, or nil.
func FromContext[Lock any](ctx context.Context) *Lock {
	lock, _ := ctx.Value((*Lock)(nil)).(*Lock)
	return lock
}
