package safety_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
)

// holder is a process that stays inside Do and sends nothing but renewals. Unlike a busy client,
// it has no other traffic that would keep its connection open or replace a broken one.
type holder struct {
	name    string
	chapter locks.Chapter
	ttl     time.Duration
	ctx     context.Context // of the work
	lock    locks.Lock

	stop   context.CancelFunc // makes the work return nil
	result chan error         // of Do
}

// startHolder returns when the holder has acquired the named lock.
func startHolder(
	t *testing.T, topo *topology, spec clientSpec, name string, ttl time.Duration,
) *holder {
	locker := topo.newLocker(t, spec, locks.Options{
		Patience: waitTimeout, MaxWait: new(waitTimeout), RenewEvery: spec.renewEvery,
	})
	working, stop := context.WithCancel(t.Context())
	h := &holder{
		name:    fmt.Sprintf("%s with %s", spec.chapter.Name(), spec.settings),
		chapter: spec.chapter,
		ttl:     ttl,
		stop:    stop,
		result:  make(chan error, 1),
	}
	entered := make(chan context.Context, 1)
	go func() {
		h.result <- locker.Do(t.Context(), name, ttl, func(ctx context.Context) error {
			entered <- ctx
			<-working.Done()
			return nil
		})
	}()
	select {
	case h.ctx = <-entered:
	case err := <-h.result:
		require.NoError(t, err, h.name)
	}
	h.lock = h.chapter.FromContext(h.ctx)
	return h
}

// finish ends the work and returns the result of Do.
func (h *holder) finish() error {
	h.stop()
	return <-h.result
}

// awaitRenewal waits until the holder has renewed its lease after the given time, or has lost it.
func (h *holder) awaitRenewal(t *testing.T, after time.Time) {
	done := func() bool { return h.ctx.Err() != nil || h.deadline().After(after.Add(h.ttl)) }
	assert.Eventually(t, done, waitTimeout, pollInterval, "%s: neither renewed nor lost", h.name)
}

func (h *holder) deadline() time.Time { return h.lock.(locks.Lease).Until() }

// reportsLoss reports whether err, a result of Do, warns that the lock was or may have been lost.
func reportsLoss(ch locks.Chapter, err error) bool {
	return errors.Is(err, ch.ErrNotHeld) || errors.Is(err, ch.ErrReleaseUnconfirmed)
}
