package safety_test

import (
	"context"
	"errors"
	"time"

	"github.com/stretchr/testify/assert"
)

// verifyClients stops the contending clients, and checks their results.
func (w *workload) verifyClients() {
	w.stopping.Store(true)
	w.running.Wait()
	var increments int64
	for _, c := range w.clients {
		increments += c.increments.Load()
	}
	assert.Zero(w.t, w.overlaps.Load(), "%s: mutual exclusion was violated", w.name)
	assert.Equal(w.t, increments, w.counter.Load(), "%s: updates were lost", w.name)

	ctx, cancel := context.WithTimeout(w.t.Context(), waitTimeout)
	defer cancel()
	assert.True(w.t, w.isHeld(ctx, w.longHeld.Key()), "%s: the long-held lock is lost", w.name)
	err := w.unlock(ctx, w.longHeld)
	// A small lock reports a loss if it has had to release twice. Check a reentrant one anyway: a
	// leftover nested hold keeps the lock busy, so only Unlock shows that the outer one survived.
	if !w.chapter.IsSmall || w.chapter.IsReentrant {
		assert.NoError(w.t, err, "%s: the long-held lock", w.name)
	}
}

// verifyQuietHolders requires the recommended settings to keep the lock through every fault, so
// they cannot lose one that go-redis's defaults keep.
func (w *workload) verifyQuietHolders(f fault, injected time.Time) {
	if w.quiet == nil {
		return
	}
	for _, h := range w.quiet {
		h.awaitRenewal(w.t, injected)
	}
	withDefaults := w.finishQuietHolder(w.quiet[defaults])
	withRecommended := w.finishQuietHolder(w.quiet[recommended])
	assert.NoError(w.t, withRecommended, "%s: the recommended settings lost the lock; "+
		"the error with go-redis's defaults is %v", w.name, withDefaults)
	if f.needsSettings {
		w.t.Logf("%s: the error with go-redis's defaults is %v", w.name, withDefaults)
		return
	}
	assert.NoError(w.t, withDefaults, "%s: go-redis's defaults lost the lock", w.name)
}

// finishQuietHolder ends a holder's work. It returns nil if the holder has kept its lock, and
// checks that a loss is reported.
func (w *workload) finishQuietHolder(h *holder) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), waitTimeout)
	defer cancel()
	held := w.isHeld(ctx, h.lock.Key())
	lost := context.Cause(h.ctx)
	err := h.finish()
	if lost == nil {
		assert.True(w.t, held, "%s: still working, but another client acquired", h.name)
		assert.NotErrorIs(w.t, err, w.chapter.ErrNotHeld, h.name)
		return nil
	}
	assert.ErrorIs(w.t, err, w.chapter.ErrLockLost, "%s: Do hides the loss", h.name)
	return lost
}

// isHeld calls TryLock until it succeeds or finds the lock busy.
func (w *workload) isHeld(ctx context.Context, name string) bool {
	for ctx.Err() == nil {
		lock, err := w.clients[1].locker.TryLock(ctx, name, ttl)
		if err == nil {
			_ = w.unlock(ctx, lock)
			return false
		}
		if errors.Is(err, w.chapter.ErrNotAcquired) {
			return true
		}
		time.Sleep(retryDelay)
	}
	w.t.Errorf("%s: TryLock keeps failing", w.name)
	return false
}
