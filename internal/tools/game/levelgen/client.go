package levelgen

import (
	"slices"
	"strings"
	"time"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/story"
)

// client is one of the two simulated lock clients that the player schedules.
type client struct {
	*story.Actor               // calls the lock and records the calls in the history
	tracker      originTracker // which code sent its latest command, for the page to highlight
	tryLockAt    time.Duration // when it called TryLock
	frozenAt     origin        // its latest command before it froze
}

// clientState summarises a client's history. It determines the player's legal moves.
type clientState struct {
	started  bool // it has called TryLock
	busy     bool // it found the lock busy
	holding  bool // it is in the critical section
	sawItem  bool // the item was in stock when it read
	inFlight bool // a command waits for the player to deliver it
	frozen   bool // it is in a GC pause
	rejected bool // the storage rejected its write
	done     bool // it has nothing left to do: it found the lock busy, released it or crashed
}

// readsLastItem is the text of the event for a read that finds the item in stock.
const readsLastItem = "reads stock: 1"

// stateOf derives a client's state from the events so far.
func (s *scheduler) stateOf(c *client) clientState {
	var state clientState
	for _, e := range s.History().Events {
		if e.Client != c.Name() {
			continue
		}
		switch {
		case e.Kind == sim.Call:
			state.started = true
		case e.Kind == sim.Enter:
			state.holding = true
			state.done = false // TryLock has returned, but Unlock is still to come.
		case e.Kind == sim.Read:
			state.sawItem = e.Text == readsLastItem
		case e.Kind == sim.Write:
			state.rejected = e.Outcome == sim.Failed
		case e.Kind == sim.Leave:
			state.holding = false
		case e.Kind == sim.Return || e.Text == sim.Crashes:
			state.busy = e.Text == sim.Busy
			state.done = true
		case isSchedulerEvent(e):
			state.inFlight = e.Text != sim.Resumes
		case e.Kind == sim.Fault:
			state.frozen = e.Text == sim.Freezes
		}
	}
	return state
}

// isSchedulerEvent reports whether e records that the scheduler delayed or delivered a command.
// It delays a command by pausing the client just before it is sent, and delivers it by resuming.
func isSchedulerEvent(e sim.Event) bool {
	if e.Kind != sim.Fault {
		return false
	}
	return strings.HasPrefix(e.Text, sim.Pauses+" ") || e.Text == sim.Resumes
}

// withoutSchedulerEvents drops the events that only repeat the player's moves.
func withoutSchedulerEvents(h *sim.History) *sim.History {
	filtered := *h
	filtered.Events = slices.DeleteFunc(slices.Clone(h.Events), isSchedulerEvent)
	return &filtered
}
