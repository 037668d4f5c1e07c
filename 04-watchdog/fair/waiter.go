package fair

import (
	"context"
	"errors"
	"time"

	"example.com/redislock/internal/lockcore"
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
	call     *lockcore.Call
	id       string
	sub      *subscriber
	wakeup   <-chan struct{}
	entryTTL time.Duration
	exit     exitTime

	last        attemptRecord
	unanswered  []*lockcore.Request // of earlier attempts; Redis may still execute them
	contended   bool                // some attempt found the lock busy
	mayBeQueued bool                // the waiter may have a queue entry that it has to remove
	polled      bool                // the latest wait ended without a wake-up
}

// An attemptRecord describes a finished attempt.
type attemptRecord struct {
	lease *lockcore.Lease
	stays bool // the waiter had time to stay in the queue
	err   error
}

// newWaiter returns a waiter that is not queued yet. The caller must close it.
func (l *Locker) newWaiter(call *lockcore.Call) (*waiter, error) {
	wakeup := make(chan struct{}, 1) // keeps a wake-up that arrives during an attempt
	sub, id, err := subscribers.register(l, wakeup)
	if err != nil {
		return nil, err
	}
	return &waiter{
		locker:   l,
		call:     call,
		id:       id,
		sub:      sub,
		wakeup:   wakeup,
		entryTTL: pollsPerEntry*min(l.opts.MaxBackoff, maxPollInterval) + time.Millisecond,
		exit:     newExitTime(call.EndOfWait, time.Duration(l.roundTrip.Load())),
	}, nil
}

// attempt tries to acquire the lock once. If the lock is busy, the same command joins the queue or
// refreshes the waiter's entry, or leaves the queue if the wait is nearly over.
func (w *waiter) attempt(ctx context.Context, call *lockcore.Call) (*Lock, error) {
	lease, err := w.locker.newLease(call)
	if err != nil {
		return nil, err
	}
	stays := w.exit.allowsStaying(w.last.stays)
	// If a slot migration blocked the previous attempt, the plain acquire bypasses the queue.
	if !lockcore.IsSlotMigrating(w.last.err) {
		lease.AcquireRequest = w.newAcquireRequest(lease, stays)
	}
	if err := lease.Acquire(ctx); err != nil {
		w.recordFailure(attemptRecord{lease: lease, stays: stays, err: err})
		return nil, err
	}

	if w.mayBeQueued {
		// An entry can remain if this attempt bypassed the queue, or an earlier one ran late. So
		// the release removes it.
		lease.ReleaseRequest.Args = append(lease.ReleaseRequest.Args, w.id)
		w.mayBeQueued = false
	}
	if w.polled {
		w.sub.missedWakeup.Store(true)
	}
	return w.locker.newLock(ctx, call, lease), nil
}

// newAcquireRequest builds the request for an attempt from the queue.
func (w *waiter) newAcquireRequest(lease *lockcore.Lease, stays bool) *lockcore.Request {
	var entryTTL time.Duration
	if stays {
		// The entry also expires with the wait, in case the waiter gets no connection to leave.
		entryTTL = min(w.entryTTL, max(time.Until(w.exit.endOfWait), time.Millisecond))
	}
	req := newQueueRequest(lease, w.call)
	req.Args = append(req.Args, w.id, entryTTL.Milliseconds())
	return req
}

func (w *waiter) recordFailure(attempt attemptRecord) {
	if previous := w.last.lease; previous != nil && previous.AcquireRequest.MayHaveRun {
		w.unanswered = append(w.unanswered, previous.AcquireRequest)
	}
	w.last = attempt
	isBusy := errors.Is(attempt.err, ErrNotAcquired)
	if isBusy {
		w.contended = true
		roundTrip := time.Since(attempt.lease.AcquireRequest.SentAt)
		w.exit.addSample(roundTrip)
		w.locker.roundTrip.Store(int64(roundTrip))
	}
	switch {
	case isBusy && !attempt.stays && len(w.unanswered) == 0:
		w.mayBeQueued = false // It has left, and no late attempt can queue it again.
	case w.contended || lockcore.IsUnknownOutcome(attempt.err):
		w.mayBeQueued = true
	}
}

// wait blocks until the next attempt is due, at most for maxDelay, and returns the context's
// error, if any. It never depends on the subscription: a wake-up only shortens the wait.
func (w *waiter) wait(ctx context.Context, lastErr error, maxDelay time.Duration) error {
	backoff := w.call.Backoff
	if !errors.Is(lastErr, ErrNotAcquired) {
		return lockcore.Sleep(ctx, min(backoff.Next(), maxDelay))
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
		backoff.Reset() // the whole queue now waits for this waiter, so it retries errors quickly
	case <-time.After(min(nextPoll(backoff, lockcore.RemainingTTL(lastErr)), maxDelay)):
		w.polled = true
	case <-ctx.Done():
	}
	return lockcore.ContextErr(ctx)
}

// nextPoll returns the delay before a queued waiter polls again, at the latest when a key with the
// given remaining TTL expires; 0 means unknown. Polling is only a fallback for a lost wake-up, so
// the backoff jumps to its maximum. It stays there, so that an outage does not make a long queue
// send more commands than before.
func nextPoll(backoff *lockcore.Backoff, remaining time.Duration) time.Duration {
	backoff.SkipToMaximum()
	delay := backoff.Next()
	if remaining <= 0 {
		return delay
	}
	return min(delay, remaining)
}

// close unregisters the waiter and removes its queue entry, if it may have one.
func (w *waiter) close(ctx context.Context) {
	subscribers.unregister(w.sub, w.id)
	if !w.mayBeQueued {
		return
	}
	grace := leaveGrace
	if !w.contended {
		grace = lockcore.UnlockGrace // Redis may be down, so do not wait long
	}
	w.leaveQueue(ctx, grace)
}

// leaveQueue removes the waiter's entry. It waits up to grace for that, because the caller may be
// about to close the client; after that the removal continues in the background.
func (w *waiter) leaveQueue(ctx context.Context, grace time.Duration) {
	done := make(chan struct{})
	go func() {
		// An attempt that is still in flight would queue the waiter again.
		w.last.lease.AcquireRequest.AwaitAbandonedSends()
		w.dequeueAndRelease(ctx)
		close(done)

		// An earlier attempt can take until the client's ReadTimeout, so it gets a second pass.
		for _, req := range w.unanswered {
			req.AwaitAbandonedSends()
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
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockcore.UnlockTimeout)
	defer cancel()
	lease := w.last.lease
	req := lease.NewRequest(queuedReleaseScript, queueKeys(w.call.Key), lease.Token(), w.id)
	_, _ = req.SendWithBackoff(ctx, w.call.Options) // best effort: the entry expires anyway
}
