package safety_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
)

// keepNesting acquires and releases the long-held lock as its owner, even while the clients rest.
// verifyClients checks that the outer hold has survived. Nesting the contended lock would not do:
// during a migration, its next key is created on the target, where a script is not restricted.
func (w *workload) keepNesting(ownerCtx context.Context) {
	nestedCtx := locks.Nested(ownerCtx, w.longHeld)
	for !w.stopping.Load() && ownerCtx.Err() == nil {
		err := w.nest(nestedCtx)
		if err != nil && ownerCtx.Err() == nil {
			w.t.Errorf("%s: nested %v", w.name, err)
			return
		}
		time.Sleep(rand.N(2 * maxIdleTime))
	}
}

// nest adds one hold and releases it. It returns only the errors that no fault excuses.
func (w *workload) nest(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	inner, err := w.clients[0].locker.TryLock(ctx, w.longHeld.Key(), endlessTTL)
	if errors.Is(err, w.chapter.ErrNotAcquired) {
		return fmt.Errorf("acquire: %w", err)
	}
	if err != nil {
		return nil // TryLock does not ride out an outage; awaitNesting notices if it keeps failing.
	}
	err = w.unlock(ctx, inner)
	if err == nil {
		w.nestings.Add(1)
	}
	if w.chapter.IsSmall {
		return nil // It reports a loss whenever Redis has not confirmed the release.
	}
	return err
}

// awaitNesting waits until a reentrant lock's owner has begun and finished another nested hold.
func (w *workload) awaitNesting() {
	if !w.chapter.IsReentrant {
		return
	}
	goal := w.nestings.Load() + 2 // The first may have begun already.
	done := func() bool { return w.t.Failed() || w.nestings.Load() >= goal }
	assert.Eventually(w.t, done, waitTimeout, pollInterval, "%s: nesting is stuck", w.name)
}
