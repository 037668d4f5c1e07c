package locktest

import (
	"maps"
	"time"
)

// stepwise returns a sequence that looks for a release that frees B's lock and then restores it.
// It resumes A's release, which start leaves paused, one command at a time.
func stepwise(start func(*trial) *call) sequence {
	return func(tr *trial) {
		release := start(tr)
		for deadline := time.Now().Add(tr.ttl / 3); time.Now().Before(deadline); {
			before := tr.expiringKeys()
			pausedAgain := tr.a.step()
			// C stays out if the keys are known to be unchanged. Its attempt prolongs A's pause,
			// which can stall a correct lock that holds a mutex.
			if len(before) == 0 || !maps.Equal(before, tr.expiringKeys()) {
				tr.c.expectBusy(tr.b, restoredKey)
			}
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

// step resumes the process until its next command, and returns a channel that is closed then.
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

type keyState struct {
	owner, value string
	ttl          time.Duration
}

// expiringKeys returns the current state of each key in the history that has a TTL.
func (tr *trial) expiringKeys() map[string]keyState {
	keys := map[string]keyState{}
	for _, e := range tr.world.History().Events {
		if ttl := tr.redis.TTL(e.Key); ttl > 0 {
			keys[e.Key] = keyState{owner: e.After, value: tr.redis.Value(e.Key), ttl: ttl}
		}
	}
	return keys
}
