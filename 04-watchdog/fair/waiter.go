package fair

import (
	"context"
	"errors"
	"time"
)

const (
	// pollsPerEntry is how many polls fit into the TTL of a queue entry. A waiter can miss several
	// without losing its position.
	pollsPerEntry = 6

	// maxPollInterval keeps an entry's TTL from overflowing.
	maxPollInterval = 365 * 24 * time.Hour

	// leaveGrace is how long a failed Lock call waits for its queue entry to be removed.
	leaveGrace = 250 * time.Millisecond
)

// A waiter is one Lock call's position in the queue. Each attempt refreshes its queue entry, so a
// waiter that crashes or pauses drops out when the entry expires.
type waiter struct {
	locker   *Locker
	id       string
	sub      *subscriber
	wakeup   <-chan struct{}
	entryTTL time.Duration
	exit     exitTime

	last        attemptRecord
	unanswered  []*request // of earlier attempts; Redis may still execute them
	contended   bool       // some attempt found the lock busy
	mayBeQueued bool       // the waiter may have a queue entry that it has to remove
	polled      bool       // the latest wait ended without a wake-up
}

// An attemptRecord describes a finished attempt.
type attemptRecord struct {
	lease *lease
	req   *request
	stays bool // the waiter had time to stay in the queue
	err   error
}

// newWaiter returns a waiter that is not queued yet, and that waits until ctx is done or until the
// limit. The caller must close it.
func (l *Locker) newWaiter(ctx context.Context, limit time.Time) (*waiter, error) {
	wakeup := make(chan struct{}, 1) // keeps a wake-up that arrives during an attempt
	sub, id, err := subscribers.register(l, wakeup)
	if err != nil {
		return nil, err
	}
	entryTTL := pollsPerEntry*min(l.opts.maxBackoff, maxPollInterval) + time.Millisecond
	exit := newExitTime(ctx, limit, time.Duration(l.roundTrip.Load()))
	return &waiter{locker: l, id: id, sub: sub, wakeup: wakeup, entryTTL: entryTTL, exit: exit}, nil
}

// attempt tries to acquire the lock once. If the lock is busy, the same command joins the queue or
// refreshes the waiter's entry, or leaves the queue if the wait is nearly over.
func (w *waiter) attempt(
	ctx context.Context, name string, ttl time.Duration, policy retryPolicy,
) (*Lock, error) {
	lease, err := w.locker.prepareLease(name)
	if err != nil {
		return nil, err
	}
	stays := w.exit.allowsStaying(w.last.stays)
	req := w.newAcquireRequest(lease, ttl, stays)
	lock, err := w.locker.attempt(ctx, name, ttl, policy, lease, req)
	if err != nil {
		w.recordFailure(attemptRecord{lease: lease, req: req, stays: stays, err: err})
		return nil, err
	}

	if w.mayBeQueued {
		// An entry can remain if this attempt bypassed the queue, or an earlier one ran late.
		lease.dequeueOnRelease(w.id)
		w.mayBeQueued = false
	}
	if w.polled {
		w.sub.missedWakeup.Store(true)
	}
	return lock, nil
}

// newAcquireRequest builds the request for the next attempt. If a slot migration blocked the
// previous attempt, it bypasses the queue.
func (w *waiter) newAcquireRequest(l *lease, ttl time.Duration, stays bool) *request {
	if isSlotMigrating(w.last.err) {
		return newRequest(l.rdb, acquireScript, []string{l.key}, l.token, ttl.Milliseconds())
	}
	var entryTTL time.Duration
	if stays {
		// The entry also expires with the wait, in case the waiter gets no connection to leave.
		entryTTL = min(w.entryTTL, max(time.Until(w.exit.endOfWait), time.Millisecond))
	}
	return newRequest(l.rdb, queuedAcquireScript, queueKeys(l.key),
		l.token, ttl.Milliseconds(), w.id, entryTTL.Milliseconds())
}

func (w *waiter) recordFailure(attempt attemptRecord) {
	if previous := w.last.req; previous != nil && previous.mayHaveRun {
		w.unanswered = append(w.unanswered, previous)
	}
	w.last = attempt
	isBusy := errors.Is(attempt.err, ErrNotAcquired)
	if isBusy {
		w.contended = true
		roundTrip := time.Since(attempt.req.sentAt)
		w.exit.addSample(roundTrip)
		w.locker.roundTrip.Store(int64(roundTrip))
	}
	switch {
	case isBusy && !attempt.stays && len(w.unanswered) == 0:
		w.mayBeQueued = false // It has left, and no late attempt can queue it again.
	case w.contended || isUnknownOutcome(attempt.err):
		w.mayBeQueued = true
	}
}

// wait blocks until the next attempt is due, at most for maxDelay, and returns the context's
// error, if any. It never depends on the subscription: a wake-up only shortens the wait.
func (w *waiter) wait(ctx context.Context, b *backoff, maxDelay time.Duration) error {
	if !errors.Is(w.last.err, ErrNotAcquired) {
		return sleep(ctx, min(b.next(), maxDelay))
	}
	switch remaining := w.exit.remaining(); {
	case w.last.stays:
		maxDelay = min(maxDelay, remaining)
	case remaining > 0:
		maxDelay = 0 // It has overestimated the round trip, so it joins the queue now.
	}
	subscribers.start(w.sub)
	select {
	case <-w.wakeup:
		w.polled = false
		b.reset() // the whole queue now waits for this waiter, so it retries errors quickly
	case <-time.After(min(b.nextPoll(remainingTTL(w.last.err)), maxDelay)):
		w.polled = true
	case <-ctx.Done():
	}
	return contextErr(ctx)
}

// close unregisters the waiter and removes its queue entry, if it may have one.
func (w *waiter) close(ctx context.Context) {
	subscribers.unregister(w.sub, w.id)
	if !w.mayBeQueued {
		return
	}
	grace := leaveGrace
	if !w.contended {
		grace = unlockGrace // Redis may be down, so do not wait long
	}
	w.leaveQueue(ctx, grace)
}

// leaveQueue removes the waiter's entry. It waits up to grace for that, because the caller may be
// about to close the client; after that the removal continues in the background.
func (w *waiter) leaveQueue(ctx context.Context, grace time.Duration) {
	done := make(chan struct{})
	go func() {
		w.last.req.inFlight.Wait() // an attempt still in flight would queue the waiter again
		w.dequeueAndRelease(ctx)
		close(done)

		// An earlier attempt can take until the client's ReadTimeout, so it gets a second pass.
		for _, req := range w.unanswered {
			req.inFlight.Wait()
		}
		if len(w.unanswered) > 0 {
			w.dequeueAndRelease(ctx)
		}
	}()
	select {
	case <-done:
	case <-time.After(grace):
	}
}

// dequeueAndRelease removes the waiter's entry, and the key if the last attempt has created it.
// Its retries do not take turns like a rollback's: the entry blocks others now, and expires soon.
func (w *waiter) dequeueAndRelease(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unlockTimeout)
	defer cancel()
	l := w.last.lease
	req := newRequest(l.rdb, queuedReleaseScript, queueKeys(l.key), l.token, w.id)
	_, _ = req.doWithRetry(ctx, l.opts.newRetryPolicy()) // best effort: the entry expires anyway
}
