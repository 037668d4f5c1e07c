package judge

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"testing/synctest"
	"time"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

func (l lock) watchRequirements() []requirement {
	return []requirement{
		{"Watch returns at once, and keeps the lock beyond its TTL", l.keepsLock},
		{"Watch stops renewing when ctx is cancelled", l.stopsRenewing},
		{"Watch survives an outage that lasts a tenth of ttl", l.survivesOutage},
		{"Watch cancels the context as soon as a renewal is refused", l.cancelsOnLoss},
		{"Watch cancels the context even if the lost lock is free", l.cancelsIfFree},
		{"If Redis hangs, Watch cancels before the key expires", l.cancelsDuringHang},
		{"If renewals fail, Watch cancels before the key expires", l.cancelsDuringOutage},
		{"The first deadline counts from when the acquire was sent", l.countsFromStart},
		{"Later deadlines count from when the renewal was sent", l.countsFromSend},
	}
}

// watchdog is a lock that A holds under the solution's Watch.
type watchdog struct {
	trial *trial
	ttl   time.Duration
	held  context.Context    // returned by Watch
	stop  context.CancelFunc // cancels the context passed to Watch

	cancelledAt *atomic.Int64 // a time.Duration, as in the timeline
}

func (l lock) acquireAndWatch(tr *trial, h *hold) watchdog {
	tr.hideScripts = true
	l.acquire(tr, h).expect(true, "the lock is free")
	ctx, stop := context.WithCancel(tr.ctx)
	w := watchdog{trial: tr, ttl: h.ttl, stop: stop, cancelledAt: new(atomic.Int64)}
	tr.start(h.client, "Watch", func() (bool, error) {
		w.held = l.watchFunc(ctx, h)
		return true, nil
	}).result()
	if w.held == nil {
		tr.suspect("Watch does not return the context that it created.")
		tr.fail("Watch returned a nil context.")
	}
	context.AfterFunc(w.held, func() {
		w.cancelledAt.Store(int64(tr.world.Now()))
		h.client.note(sim.Cancelled)
	})
	return w
}

// cancelledWithin waits until the context is cancelled, but no longer than d.
func (w watchdog) cancelledWithin(d time.Duration) bool {
	select {
	case <-w.held.Done():
	case <-time.After(d):
	}
	synctest.Wait()
	return w.held.Err() != nil
}

func (w watchdog) expectHeldFor(d time.Duration) {
	tr := w.trial
	if w.cancelledWithin(d) {
		cancelled := time.Duration(w.cancelledAt.Load())
		tr.fail("The context was cancelled at %v with the cause %q, although A could have kept "+
			"the lock.", cancelled.Round(time.Millisecond), context.Cause(w.held))
	}
	if tr.node.TTL(key) == 0 {
		tr.fail("The key expired while A was still working.")
	}
}

// lateCauses are the likely causes of a context that outlives the key, by when it is cancelled.
// An empty one stands for the trial's cause.
type lateCauses struct{ atExpiry, never string }

// expectCancelledBeforeExpiry assumes that no further renewal can succeed.
func (w watchdog) expectCancelledBeforeExpiry(causes lateCauses) {
	tr := w.trial
	expiry := tr.world.Now() + tr.node.TTL(key)
	if w.cancelledWithin(tr.node.TTL(key) - time.Microsecond) {
		return
	}
	patience := w.ttl / 2 // Renewals that fail at once would fill the timeline.
	if tr.a.redisHangs.Load() {
		patience = 100 * w.ttl
	}
	const want = " It must be cancelled first, or two clients can be in the critical section."
	if !w.cancelledWithin(patience) {
		tr.suspect(cmp.Or(causes.never, tr.cause))
		tr.fail("The key expired at %v, and the context was still not cancelled %v later."+want,
			expiry.Round(time.Millisecond), patience)
	}
	cancelled := tr.world.Now()
	if cancelled-expiry < time.Millisecond {
		tr.suspect(cmp.Or(causes.atExpiry, tr.cause))
	}
	tr.fail("The key expired at %v, and the context was cancelled at %v."+want,
		expiry.Round(time.Millisecond), cancelled.Round(time.Millisecond))
}

// pauseBeforeRenewal returns when A is about to send its next command.
func (w watchdog) pauseBeforeRenewal() { w.pauseAtRenewal(w.trial.a.PauseBefore) }

// pauseAtRenewal returns when pause has stopped A at its next command.
func (w watchdog) pauseAtRenewal(pause func(resp.Match)) {
	var paused atomic.Bool
	pause(func([]string) bool {
		paused.Store(true)
		return true
	})
	for range 1000 {
		w.trial.sleep(w.ttl / 1000)
		if paused.Load() {
			return
		}
	}
	w.trial.fail("Watch sent no renewal within %v.", w.ttl)
}

func (l lock) keepsLock(tr *trial) {
	tr.suspect("The loop has no goroutine of its own, or Watch waits for it.")
	h := tr.a.newHold()
	h.ttl = 3 * time.Second // exposes a fixed renewal interval
	w := l.acquireAndWatch(tr, h)

	tr.suspect("A defer cancel in Watch itself runs as soon as Watch returns. Or the timer " +
		"fires at once, or a successful renewal counts as a loss.")
	w.expectHeldFor(0)

	sent := tr.a.requests.Load()
	firstExpiry := tr.world.Now() + h.ttl
	w.cancelledWithin(h.ttl)
	switch {
	case tr.a.requests.Load() == sent:
		tr.suspect("The next renewal was not sent in time. The interval does not depend on ttl or " +
			"is too long, the loop does not repeat, or the timer fires early. Or a defer in " +
			"Watch itself stops the ticker, or Renew gets a context that is already done.")
	case tr.world.Now()+tr.node.TTL(key) <= firstExpiry:
		tr.suspect("No renewal extended the key. Renew gets the wrong key, token or ttl, or " +
			"Watch calls Acquire instead.")
	default:
		tr.suspect("A successful renewal does not extend the deadline: the timer is not reset " +
			"to the new deadline, a new timer is started without stopping the old one, or the " +
			"context comes from WithDeadline. Or a success counts as a loss.")
	}
	w.expectHeldFor(0)

	tr.suspect("Only the first renewals work. The loop does not repeat or waits too long, Renew " +
		"gets a context that has timed out, or an old timer is still running.")
	w.expectHeldFor(9 * h.ttl)
}

func (l lock) stopsRenewing(tr *trial) {
	tr.suspect("The context that Watch returns is not a child of ctx, or the loop does not watch " +
		"it.")
	w := l.acquireAndWatch(tr, tr.a.newHold())
	w.expectHeldFor(ttl + time.Second)
	tr.a.note("cancels ctx")
	w.stop()
	tr.sleep(time.Millisecond)
	if w.held.Err() == nil {
		tr.fail("Cancelling ctx did not cancel the context that Watch returned.")
	}
	if cause := context.Cause(w.held); !errors.Is(cause, context.Canceled) {
		tr.fail("The lock was not lost, but context.Cause returned %q.", cause)
	}
	tr.sleep(ttl)
	tr.expectTTL(tr.node, 0)

	cancelDuringRenewal := func(pause func(resp.Match)) {
		w := l.acquireAndWatch(tr, tr.a.newHold())
		w.pauseAtRenewal(pause)
		tr.a.note("cancels ctx")
		w.stop()
		tr.a.Resume()
		tr.sleep(ttl + time.Second)
		tr.expectTTL(tr.node, 0)
	}
	cancelDuringRenewal(tr.a.PauseBefore)

	// This shows the race detector the code that follows both a cancellation and a renewal. It soon
	// forgets a goroutine that has ended, so it needs the two close together, and many chances.
	for range 16 {
		cancelDuringRenewal(tr.a.PauseAfter)
	}
}

func (l lock) survivesOutage(tr *trial) {
	tr.suspect("Watch gives up on an error, or waits too long after it. Only the deadline or a " +
		"refusal ends the lease. Check err first: Renew also returns false after an error.")
	h := tr.a.newHold()
	h.ttl = time.Second // exposes a fixed delay after an error
	w := l.acquireAndWatch(tr, h)
	for range 10 {
		w.pauseBeforeRenewal()
		tr.node.FailCommands(outageReply)
		tr.a.Resume()
		tr.sleep(h.ttl / 10)
		tr.node.Recover()
		w.expectHeldFor(h.ttl)
		tr.suspect("Watch counts failed renewals, or its backoff does not restart after a " +
			"success. Only the deadline or a refusal ends the lease.")
	}
}

func (l lock) cancelsOnLoss(tr *trial) {
	tr.suspect("Watch treats a refused renewal like an error or a success, or returns another " +
		"context than the one that it cancels.")
	w := l.acquireAndWatch(tr, tr.a.newHold())
	w.pauseBeforeRenewal()
	tr.node.Delete(key)
	l.mustAcquire(tr, tr.b)
	tr.a.Resume()
	tr.sleep(time.Second)
	if w.held.Err() == nil {
		tr.fail("B held the lock when A tried to renew it, but A's context is not cancelled.")
	}
}

func (l lock) cancelsIfFree(tr *trial) {
	tr.suspect("Watch acquires the lock again, or treats a missing key as an error. Another " +
		"client may have held the lock meanwhile, so call only Renew, and cancel if it is refused.")
	w := l.acquireAndWatch(tr, tr.a.newHold())
	w.pauseBeforeRenewal()
	tr.node.Delete(key)
	tr.a.Resume()
	tr.sleep(time.Second)
	if w.held.Err() == nil {
		tr.fail("The key was gone when A tried to renew it, but A's context is not cancelled.")
	}
}

const noMargin = "After a renewal, the deadline has no margin for clock drift, or too little. " +
	"Or it is checked only at intervals, and not by a timer."

func (l lock) cancelsDuringHang(tr *trial) {
	tr.suspect("A renewal moves the deadline too far: ttl is added to the old deadline, the " +
		"margin is added, the timer is reset before Renew has succeeded, or Renew gets a shorter " +
		"ttl. Or the deadline is checked only at intervals.")
	w := l.acquireAndWatch(tr, tr.a.newHold())
	w.expectHeldFor(ttl + time.Second)
	tr.hang()
	w.expectCancelledBeforeExpiry(lateCauses{
		atExpiry: noMargin,
		never: "Nothing enforces the deadline while Renew blocks: the timer and Renew share one " +
			"select, or the timer is not running or keeps restarting, or its handler does not " +
			"cancel first. Use time.AfterFunc.",
	})
}

func (l lock) cancelsDuringOutage(tr *trial) {
	tr.suspect("A failed renewal moves the deadline, or stops the timer.")
	w := l.acquireAndWatch(tr, tr.a.newHold())
	w.expectHeldFor(ttl + time.Second)
	tr.node.FailCommands(outageReply)
	w.expectCancelledBeforeExpiry(lateCauses{})
}

// slowReply exceeds any reasonable margin for clock drift, so a margin cannot hide a late start.
const slowReply = 4 * time.Second

func (l lock) countsFromStart(tr *trial) {
	tr.suspect("The timer starts with the whole ttl, and so ignores how long the acquire took.")
	tr.delayReplies(tr.a, slowReply)
	w := l.acquireAndWatch(tr, tr.a.newHold())
	tr.hang()
	w.expectCancelledBeforeExpiry(lateCauses{
		never: "No timer runs until a renewal succeeds. It is started only then, or a " +
			"defer timer.Stop() in Watch itself stops it; that belongs in the goroutine.",
	})
}

func (l lock) countsFromSend(tr *trial) {
	tr.suspect("The new deadline counts from the reply. Note the time before you call Renew.")
	w := l.acquireAndWatch(tr, tr.a.newHold())
	tr.delayReplies(tr.a, slowReply)
	tr.sleep(ttl)
	tr.hang()
	w.expectCancelledBeforeExpiry(lateCauses{})
}

func (l lock) countsFromNextSend(tr *trial) {
	tr.suspect("After an error, Watch runs other code, which notes the time after Renew returns. " +
		"Or it calls Acquire, which does not reset the TTL of a key that it finds.")
	w := l.acquireAndWatch(tr, tr.a.newHold())
	w.expectHeldFor(ttl + time.Second)
	tr.delayReplies(tr.a, slowReply)
	tr.failOnce(anyCommand)
	w.pauseBeforeRenewal()
	tr.a.Resume()
	tr.hang()
	w.expectCancelledBeforeExpiry(lateCauses{})
}

func (l lock) keepsMargin(tr *trial) {
	tr.suspect(noMargin)
	w := l.acquireAndWatch(tr, tr.a.newHold())
	w.expectHeldFor(ttl + time.Second)
	tr.hang()
	tr.sleep(tr.node.TTL(key) - ttl/100 + time.Microsecond)
	if w.held.Err() == nil {
		tr.fail("The key expires in less than %v, but the context is not cancelled.", ttl/100)
	}
}

func (l lock) stopsAfterLoss(tr *trial) {
	tr.suspect("The loop watches ctx, and not the context that Watch returns. It could keep a " +
		"lock whose work has stopped.")
	refuseRenewals := func() { tr.node.Delete(key) }
	failRenewals := func() { tr.node.FailCommands(outageReply) }
	for _, lose := range []func(){refuseRenewals, failRenewals} {
		l.acquireAndWatch(tr, tr.a.newHold())
		lose()
		tr.sleep(ttl + time.Second)
		sent := tr.a.requests.Load()
		tr.sleep(ttl)
		if tr.a.requests.Load() > sent {
			tr.fail("A sent more commands after its context had been cancelled.")
		}
	}
}

func (l lock) cancelsWith(errLost error) func(*trial) {
	return func(tr *trial) {
		tr.suspect("One path cancels without the cause. Use context.WithCancelCause, and pass " +
			"ErrLost.")
		refuseRenewals := func() { tr.node.Delete(key) }
		for _, lose := range []func(){refuseRenewals, tr.hang} {
			w := l.acquireAndWatch(tr, tr.a.newHold())
			lose()
			tr.sleep(ttl)
			if cause := context.Cause(w.held); !errors.Is(cause, errLost) {
				tr.fail("context.Cause returned %v; want ErrLost.", cause)
			}
		}
	}
}
