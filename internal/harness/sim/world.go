package sim

import (
	"cmp"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
)

// World is one simulation: nodes, clients, the network between them, and a virtual clock.
// The scenario drives it from one goroutine. Clients run on their own goroutines.
type World struct {
	t     testing.TB
	start time.Time

	mu          sync.Mutex // guards the fields below, and all nodes, clients and connections
	nodes       []*Node
	clients     []*Client
	resources   []*Resource
	subscribers []*miniredis.Subscriber
	events      []Event
	tokens      *tokenLabels
	cleanups    []func()
	gate        func(*request) // in an exploration, blocks until the request may be sent
	smallPool   bool           // a client may wait for pooled connections; see FlushPools
	ended       bool
}

// Run executes a scenario in virtual time and returns its history. No goroutine of the simulation
// outlives the call. Run prints nothing; timeline.Run adds the timeline to a failure.
func Run(t *testing.T, scenario func(w *World)) *History {
	t.Helper()
	var w *World
	var h *History
	synctest.Test(t, func(bubble *testing.T) {
		w = newWorld(bubble)
		returned := false
		defer func() {
			h = w.shutDown()
			if t.Failed() && !returned {
				// The scenario may have called FailNow on the outer t, which package testing
				// reports as misuse unless the bubble's test has failed too.
				bubble.FailNow()
			}
		}()
		scenario(w)
		synctest.Wait()
		returned = true
	})
	if w.smallPool {
		FlushPools()
	}
	return h
}

func newWorld(t testing.TB) *World {
	return &World{t: t, start: time.Now(), tokens: newTokenLabels()}
}

// T returns the test that runs inside the synctest bubble.
func (w *World) T() testing.TB { return w.t }

// Errorf fails the test. With FailNow, it lets testify use a World: require.NoError(w, err).
func (w *World) Errorf(format string, args ...any) {
	w.t.Helper()
	w.t.Errorf(format, args...)
}

// FailNow fails the test and ends the scenario.
func (w *World) FailNow() { w.t.FailNow() }

// StartIn makes the scenario begin in the given year. It must be the scenario's first step.
// By default the year is 2000, when lock 07's clock has no effect and its fences are 1, 2, 3.
func (w *World) StartIn(year int) {
	time.Sleep(time.Until(time.Date(year, time.January, 1, 0, 0, 0, 0, time.UTC)))
	w.start = time.Now()
}

// Now returns the time since the scenario began.
func (w *World) Now() time.Duration { return time.Since(w.start) }

// Nodes returns the nodes in the order in which they were added.
func (w *World) Nodes() []*Node { return w.nodes }

// AdvanceTo moves the clock to d after the scenario began, and waits until all clients are blocked.
func (w *World) AdvanceTo(d time.Duration) {
	w.t.Helper()
	if d < w.Now() {
		w.t.Fatalf("the scenario is at %v and cannot go back to %v", w.Now(), d)
	}
	time.Sleep(d - w.Now())
	synctest.Wait()
}

// AtEnd registers f to run after the scenario, when the network is already down. Use it to stop
// background work such as a watchdog.
func (w *World) AtEnd(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cleanups = append(w.cleanups, f)
}

// Record adds an event to the history at the current time.
func (w *World) Record(e Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.record(e)
}

// record is Record for callers that hold w.mu.
func (w *World) record(e Event) {
	if w.ended {
		return
	}
	w.recordExpiries()
	e.At = w.Now()
	w.events = append(w.events, e)
}

// recordExpiries records the keys that have expired since the last event, each at its expiry time.
func (w *World) recordExpiries() {
	if w.ended {
		return
	}
	var expired []Event
	for _, n := range w.nodes {
		expired = append(expired, n.removeExpired(w.Now())...)
	}
	slices.SortStableFunc(expired, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	w.events = append(w.events, expired...)
}

// History returns a copy of the history so far. It can also be called after Run has returned.
func (w *World) History() *History {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.recordExpiries()
	h := &History{Events: slices.Clone(w.events)}
	for _, n := range w.nodes {
		h.Nodes = append(h.Nodes, n.name)
	}
	for _, c := range w.clients {
		h.Clients = append(h.Clients, c.name)
	}
	return h
}

// shutDown stops all clients and nodes, and returns the history up to that point.
func (w *World) shutDown() *History {
	h := w.History()
	w.disconnectClients()
	for _, c := range w.clients {
		c.waitForTasks()
	}
	for _, cleanup := range w.cleanups {
		cleanup()
	}
	w.closeClients()
	time.Sleep(time.Minute) // Let background retries time out; the clock stops when Run returns.
	for _, s := range w.subscribers {
		s.Close()
	}
	for _, n := range w.nodes {
		n.server.Close()
	}
	return h
}

func (w *World) closeClients() {
	for _, c := range w.clients {
		for _, rdb := range c.rdbs {
			_ = rdb.Close()
		}
	}
}

// disconnectClients also unblocks paused and crashed clients, so that their calls fail and return.
func (w *World) disconnectClients() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended = true
	for _, c := range w.clients {
		c.disconnect()
		for _, waiter := range c.unpause() {
			close(waiter)
		}
	}
}
