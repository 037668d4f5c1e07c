package fair_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/lockcore"
)

var (
	maxBackoff = lockcore.DefaultOptions().MaxBackoff
	// entryTTL is how long a queue entry outlives its last poll, with the default backoff.
	entryTTL = 6 * maxBackoff
	// maxIdle is how long the lock may be free while a client waits: one poll, plus a retry.
	maxIdle = maxBackoff + 100*time.Millisecond
	// exitLead is how long before its deadline a waiter leaves the queue, without any latency.
	exitLead = 5 * time.Millisecond
)

// waiter is the state of a pending Lock call, reconstructed from the history.
type waiter struct {
	queued              bool
	firstPoll, lastPoll time.Duration
	deadline            time.Duration // when it leaves the queue
	partitioned         bool          // it may have lost its queue entry
}

// entitled reports whether the fairness guarantee applies to the waiter.
func (w *waiter) entitled(now time.Duration) bool {
	return w.queued && !w.partitioned && now < w.deadline
}

// fairnessChecker replays a history and collects violations of FIFO order and prompt handoff.
type fairnessChecker struct {
	waiters      map[string]*waiter
	idle         bool // the lock is free although an entitled client waits
	idleSince    time.Duration
	blockedUntil time.Duration // when the queue entries of crashed waiters have expired
	violations   []string
}

// checkFairness returns a description of each violation in the history. The TTL of a Call event is
// the timeout of that call.
func checkFairness(history *sim.History) []string {
	c := fairnessChecker{waiters: map[string]*waiter{}}
	for _, e := range history.Events {
		c.trackWaiter(e)
		c.checkIdle(e)
	}
	return c.violations
}

func (c *fairnessChecker) trackWaiter(e sim.Event) {
	if e.Kind == sim.Call {
		c.waiters[e.Client] = &waiter{deadline: e.At + e.TTL - exitLead}
		return
	}
	w, waiting := c.waiters[e.Client]
	if !waiting {
		return
	}
	switch {
	case e.Kind == sim.Command && e.Text == "acquire":
		if !w.queued {
			w.queued = true
			w.firstPoll = e.At
		}
		w.lastPoll = e.At
	case e.Kind == sim.Fault && e.Text == "is partitioned":
		w.partitioned = true
	case e.Kind == sim.Fault && e.Text == sim.Crashes:
		c.blockedUntil = max(c.blockedUntil, w.lastPoll+entryTTL)
		delete(c.waiters, e.Client)
	case e.Kind == sim.Return:
		delete(c.waiters, e.Client)
	case e.Kind == sim.Enter:
		delete(c.waiters, e.Client)
		c.checkOrder(e, w)
	}
}

// checkOrder reports each earlier waiter with a live queue entry that the winner has overtaken.
func (c *fairnessChecker) checkOrder(e sim.Event, winner *waiter) {
	for name, w := range c.waiters {
		if w.entitled(e.At) && w.firstPoll < winner.firstPoll && e.At-w.lastPoll < entryTTL {
			c.report(e, "%s (queued at %v) overtakes %s (queued at %v)",
				e.Client, winner.firstPoll, name, w.firstPoll)
		}
	}
}

// checkIdle reports a lock that stays free for too long while a client waits.
func (c *fairnessChecker) checkIdle(e sim.Event) {
	contended := slices.ContainsFunc(slices.Collect(maps.Values(c.waiters)), func(w *waiter) bool {
		return w.entitled(e.At)
	})
	touchesKey := e.Key == redisKey && (e.Kind == sim.Command || e.Kind == sim.Expire)
	held := touchesKey && e.After != ""
	freed := touchesKey && e.Before != "" && e.After == ""
	switch {
	case !contended, held:
		c.idle = false
	case freed && !c.idle:
		c.idle = true
		c.idleSince = e.At
	}
	if c.idle && e.At-max(c.idleSince, c.blockedUntil) > maxIdle {
		c.report(e, "the lock has been free since %v although a client waits", c.idleSince)
		c.idle = false
	}
}

func (c *fairnessChecker) report(e sim.Event, format string, args ...any) {
	c.violations = append(c.violations, e.At.String()+": "+fmt.Sprintf(format, args...))
}

// A waiter that times out wakes the next one, which can enter before the first call has returned.
// A release alone is no departure: it can be a rollback, or a retry for an earlier call.
func TestCheckerAllowsOvertakingOnlyAWaiterThatTimedOut(t *testing.T) {
	overtake := func(timeoutOfA time.Duration) []string {
		return checkFairness(&sim.History{Events: []sim.Event{
			{Kind: sim.Call, Client: "A", TTL: timeoutOfA},
			{Kind: sim.Call, Client: "B", TTL: time.Minute},
			{Kind: sim.Command, Client: "A", Text: "acquire"},
			{At: time.Second, Kind: sim.Command, Client: "A", Text: "release"},
			{At: time.Second, Kind: sim.Command, Client: "B", Text: "acquire"},
			{At: time.Second, Kind: sim.Enter, Client: "B"},
		}})
	}

	assert.Empty(t, overtake(time.Second+exitLead))
	assert.Len(t, overtake(time.Second+exitLead+time.Millisecond), 1)
}
