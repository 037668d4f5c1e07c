package locktest

import (
	"maps"
	"time"
)

// stepwise returns a sequence that looks for a release that frees B's lock and then restores it.
// It resumes A's release, which start leaves paused, one command at a time. It continues after
// Unlock has returned, because a release may finish in the background.
func stepwise(start func(*trial) *call) sequence {
	return func(tr *trial) {
		release := start(tr)
		deadline := tr.b.lastAcquired.Add(tr.ttl - 2*tr.tick()) // before B's key can expire
		for time.Now().Before(deadline) {
			before := tr.b.expiringKeys()
			pausedAgain := tr.a.step()
			tr.expectStillHeld(before)
			select {
			case <-pausedAgain:
			case <-time.After(time.Until(deadline)):
			}
		}
		tr.disarmed.Store(true)
		tr.a.Resume()
		tr.a.awaitRelease(release)
	}
}

// step resumes the process until its next command. The channel is closed when it pauses again.
func (p *process) step() <-chan struct{} {
	paused := make(chan struct{})
	p.PauseBefore(func([]string) bool {
		if p.trial.disarmed.Load() {
			return false
		}
		close(paused)
		return true
	})
	p.Resume()
	return paused
}

// expectStillHeld checks that C cannot acquire B's lock, given B's keys before A's last command.
func (tr *trial) expectStillHeld(before map[string]keyState) {
	after := tr.b.expiringKeys()
	if len(before) > 0 && maps.Equal(before, after) {
		return // C's attempt would only prolong A's pause, which can stall a lock with a mutex.
	}
	for key, state := range after {
		if state.ttl < min(before[key].ttl, tr.ttl)-tr.tick() {
			tr.sleep(state.ttl) // A has shortened the TTL.
		}
	}
	tr.c.expectBusy(tr.b, restoredKey)
}

type keyState struct {
	value string
	ttl   time.Duration
}

// expiringKeys returns the keys that the process has used and that have a TTL. It may find none,
// because the history has only the first key of each command.
func (p *process) expiringKeys() map[string]keyState {
	keys := map[string]keyState{}
	for _, e := range p.trial.world.History().Events {
		if ttl := p.trial.redis.TTL(e.Key); ttl > 0 && e.Client == p.Name() {
			keys[e.Key] = keyState{value: p.trial.redis.Value(e.Key), ttl: ttl}
		}
	}
	return keys
}
