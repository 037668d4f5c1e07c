package locktest

import (
	"context"
	"slices"
	"time"

	"example.com/redislock/internal/harness/sim"
)

// shutDown ends all faults and lets the processes exit in an orderly way, so that whatever still
// blocks or runs afterwards is the lock's doing.
func (tr *trial) shutDown() {
	tr.disarmed.Store(true)
	var crashed []*process
	for _, p := range tr.processes() {
		if p.hasCrashed() {
			crashed = append(crashed, p)
			continue
		}
		p.link.heal()
		p.Resume()
		p.exit()
	}

	// A crashed process has no network to release its locks with, and runs again only when the
	// simulation ends. It still gets the chance to stop its goroutines.
	for _, p := range crashed {
		_ = p.Redis().Close()
		tr.world.AtEnd(p.exit)
	}
	tr.world.AtEnd(func() { close(tr.ended) })
}

func (p *process) hasCrashed() bool {
	return p.trial.happened(func(e sim.Event) bool {
		return e.Client == p.Name() && e.Text == sim.Crashes
	})
}

// settleTime covers a client's retries, and is unlikely to end at the instant of a renewal.
const settleTime = 1234 * time.Millisecond

// exit releases the process's locks, cancels its context and runs its cleanup functions.
func (p *process) exit() {
	// A renewal that a fault interrupted may hold a mutex that Unlock needs, so let it finish.
	time.Sleep(settleTime)
	for _, at := range slices.Backward(p.attempts) {
		select {
		case <-at.done:
		default:
			p.cancel() // The attempt may be waiting for the holder.
		}
		if p.awaitAtExit(at.call) && at.err == nil && !at.released {
			p.awaitAtExit(p.startUnlock(context.Background(), at))
		}
	}
	p.cancel()
	for _, cleanup := range slices.Backward(p.cleanups) {
		p.awaitAtExit(p.trial.newCaller().start("a cleanup function", func() error {
			cleanup()
			return nil
		}))
	}
	_ = p.Redis().Close()
}

// awaitAtExit waits for a call after the sequence has ended, and reports whether it returned. It is
// a finding if the call blocks or panics.
func (p *process) awaitAtExit(c *call) bool {
	problem := c.await()
	if problem == "" {
		return true
	}
	if p.hasCrashed() { // A release may retry forever, since the network never comes back.
		p.trial.conclude(p.trial.harmless)
		return false
	}
	why := unexplained(problem)
	why.follows = []cause{blockedRelease}
	p.trial.conclude(p.trial.observe(leftover, why, problem))
	return false
}
