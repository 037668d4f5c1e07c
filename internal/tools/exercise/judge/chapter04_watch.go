package judge

import (
	"context"
	"sync/atomic"
	"time"

	"example.com/redislock/internal/sim"
)

// watchdog is a lock that A holds under the solution's Watch.
type watchdog struct {
	trial *trial
	held  context.Context    // returned by Watch
	stop  context.CancelFunc // cancels the context passed to Watch
}

func (s Chapter04) acquireAndWatch(tr *trial, h *hold) watchdog {
	start := time.Now()
	tr.set(h.client.rdb, h)
	ctx, stop := context.WithCancel(tr.ctx)
	w := watchdog{trial: tr, stop: stop}
	tr.start(h.client, "Watch", func() (bool, error) {
		w.held = s.Watch(ctx, h.client.rdb, h.key, h.token, start, h.ttl)
		return true, nil
	}).result()
	if w.held == nil {
		tr.fail("Watch returned a nil context.")
	}
	context.AfterFunc(w.held, func() { tr.note(h.client, sim.Cancelled) })
	return w
}

func (w watchdog) expectHeldFor(d time.Duration) {
	w.trial.sleep(d)
	if w.held.Err() != nil {
		w.trial.fail("The context was cancelled, although A could have kept the lock.")
	}
	if w.trial.node.TTL(key) == 0 {
		w.trial.fail("The key expired while A was still working.")
	}
}

// expectCancelledBeforeExpiry assumes that no further renewal can succeed.
func (w watchdog) expectCancelledBeforeExpiry() {
	tr := w.trial
	tr.sleep(max(0, tr.node.TTL(key)-time.Microsecond))
	if w.held.Err() == nil {
		tr.sleep(time.Microsecond)
		tr.fail("The context was not cancelled before the key expired, so another client can " +
			"acquire the lock while A is still in the critical section.")
	}
}

// pauseBeforeRenewal returns when A is about to send its next command.
func (w watchdog) pauseBeforeRenewal() {
	var paused atomic.Bool
	w.trial.a.PauseBefore(func([]string) bool {
		paused.Store(true)
		return true
	})
	for range 1000 {
		w.trial.sleep(ttl / 1000)
		if paused.Load() {
			return
		}
	}
	w.trial.fail("Watch sent no renewal within %v.", ttl)
}

func (s Chapter04) keepsLock(tr *trial) {
	h := tr.a.newHold()
	h.ttl = 3 * time.Second // exposes a fixed renewal interval
	s.acquireAndWatch(tr, h).expectHeldFor(10 * h.ttl)
}

func (s Chapter04) stopsRenewing(tr *trial) {
	w := s.acquireAndWatch(tr, tr.a.newHold())
	w.expectHeldFor(ttl + time.Second)
	tr.note(tr.a, "cancels ctx")
	w.stop()
	tr.sleep(time.Millisecond)
	if w.held.Err() == nil {
		tr.fail("Cancelling ctx did not cancel the context that Watch returned.")
	}
	tr.sleep(ttl)
	tr.expectTTL(tr.node, 0)
}

func (s Chapter04) survivesOutage(tr *trial) {
	w := s.acquireAndWatch(tr, tr.a.newHold())
	w.pauseBeforeRenewal()
	tr.node.FailCommands(outageReply)
	tr.a.Resume()
	tr.sleep(ttl / 10)
	tr.node.Recover()
	w.expectHeldFor(2 * ttl)
}

func (s Chapter04) cancelsOnLoss(tr *trial) {
	w := s.acquireAndWatch(tr, tr.a.newHold())
	w.pauseBeforeRenewal()
	tr.node.Delete(key)
	s.acquire(tr, tr.b)
	tr.a.Resume()
	tr.sleep(time.Second)
	if w.held.Err() == nil {
		tr.fail("B held the lock when A tried to renew it, but A's context is not cancelled.")
	}
}

func (s Chapter04) cancelsDuringOutage(tr *trial) {
	w := s.acquireAndWatch(tr, tr.a.newHold())
	w.expectHeldFor(ttl + time.Second)
	tr.node.FailCommands(outageReply)
	w.expectCancelledBeforeExpiry()
}

func (s Chapter04) cancelsDuringHang(tr *trial) {
	w := s.acquireAndWatch(tr, tr.a.newHold())
	w.expectHeldFor(ttl + time.Second)
	tr.node.Hang()
	w.expectCancelledBeforeExpiry()
}

// slowReply exceeds any reasonable margin for clock drift, so a margin cannot hide a late start.
const slowReply = 4 * time.Second

func (s Chapter04) countsFromStart(tr *trial) {
	tr.delayReplies(tr.a, slowReply)
	w := s.acquireAndWatch(tr, tr.a.newHold())
	tr.node.Hang()
	w.expectCancelledBeforeExpiry()
}

func (s Chapter04) countsFromSend(tr *trial) {
	w := s.acquireAndWatch(tr, tr.a.newHold())
	tr.delayReplies(tr.a, slowReply)
	tr.sleep(ttl)
	tr.node.Hang()
	w.expectCancelledBeforeExpiry()
}
