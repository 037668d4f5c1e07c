package redistest

import (
	"context"
	"sync/atomic"
	"time"
)

// Late is a request that a [Proxy] is holding back.
type Late struct {
	t        T
	timeout  time.Duration // how long Deliver waits for the server
	caught   atomic.Bool
	released chan struct{} // closed by Deliver
	answered chan struct{} // closed once the server has replied
}

func newLate(t T) *Late {
	return &Late{
		t:        t,
		timeout:  waitTimeout,
		released: make(chan struct{}),
		answered: make(chan struct{}),
	}
}

// Caught reports whether a matching request has arrived.
func (l *Late) Caught() bool { return l.caught.Load() }

// Deliver forwards the request and waits until the server has executed it. Call it only once.
func (l *Late) Deliver() {
	l.t.Helper()
	close(l.released)
	select {
	case <-l.answered:
	case <-time.After(l.timeout):
		l.t.Errorf("redistest: no late request was answered within %v", l.timeout)
	}
}

// hold blocks until Deliver is called. It returns false if ctx is cancelled first.
func (l *Late) hold(ctx context.Context) bool {
	l.caught.Store(true)
	select {
	case <-l.released:
		return true
	case <-ctx.Done():
		return false
	}
}
