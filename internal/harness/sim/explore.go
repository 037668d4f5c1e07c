package sim

import (
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Plan describes an exploration: the clients' programs and the faults that one schedule may have.
//
// The programs must be deterministic and identical. With several nodes, a client must send the
// same request to all of them concurrently and only count the replies. [Explore] relies on this
// symmetry to merge states.
type Plan struct {
	Setup        func(w *World) []Process // builds a new world for each schedule
	Final        func(w *World)           // optional; runs after all programs and TTLs have ended
	TTL          time.Duration            // the longest TTL that the programs use
	MaxSchedules int                      // stops the search, which is then not exhaustive
	Budget       Budget

	noReduction bool // for tests: merge no states and ignore symmetry
}

// Budget limits the faults and renewals in one schedule. Keys can expire regardless.
type Budget struct {
	Crashes       int // client crashes
	LostReplies   int // commands that are executed but whose reply is lost
	Outages       int // node crashes, each permanent or followed by a restart with the data
	EmptyRestarts int // node restarts that lose the data
	ClockJumps    int // jumps of a node's clock to its next expiry

	// Renewals is the number of renewals that can be delivered. Later ones stay in the network
	// forever, so the lock must time them out. A renewal is a request that matches resp.Extends,
	// from a client that has entered the critical section.
	Renewals int
}

// Process is a client and its program.
type Process struct {
	Client *Client
	Run    func()
}

// Report is the result of an exploration. Only Elapsed varies between runs.
type Report struct {
	Schedules  int // schedules executed
	States     int // distinct states reached
	Longest    int // steps in the longest schedule
	Broken     int // schedules that end in a violation
	Exhaustive bool
	Elapsed    time.Duration
	Shortest   []Counterexample // a shortest one for each verdict found
}

// Counterexample is a schedule that ends in a violation.
type Counterexample struct {
	Schedule string // in the notation of [Replay]
	Finding  Finding
	History  *History
}

// Explore executes every schedule that the plan allows. A schedule is a sequence of steps, each of
// which delivers one request, injects one fault or advances the clock.
//
// Goroutines cannot be copied, so each schedule runs the real code from the start. The search is
// breadth-first, so the first counterexample is a shortest one. Of several schedules that reach
// the same state, only the first is extended.
func Explore(t *testing.T, p Plan) Report {
	t.Helper()
	start := time.Now()
	report := Report{Exhaustive: true}
	seen := map[string]bool{}
	frontier := []schedule{nil}
	for len(frontier) > 0 && report.Exhaustive {
		if remaining := p.MaxSchedules - report.Schedules; len(frontier) > remaining {
			frontier = frontier[:remaining]
			report.Exhaustive = false
		}
		var next []schedule
		for i, r := range p.runAll(t, frontier) {
			report.add(frontier[i], r)
			if r.finding.Verdict != Safe || (seen[r.state] && !p.noReduction) {
				continue
			}
			seen[r.state] = true
			for _, step := range r.next {
				next = append(next, append(slices.Clone(frontier[i]), step))
			}
		}
		frontier = next
	}
	report.States = len(seen)
	report.Elapsed = time.Since(start)
	return report
}

// add counts a schedule, and keeps it if it is the first counterexample for its verdict.
func (r *Report) add(s schedule, result runResult) {
	r.Schedules++
	r.Longest = max(r.Longest, len(s))
	if result.finding.Verdict == Safe {
		return
	}
	r.Broken++
	for _, known := range r.Shortest {
		if known.Finding.Verdict == result.finding.Verdict {
			return
		}
	}
	r.Shortest = append(r.Shortest, Counterexample{s.String(), result.finding, result.history})
}

// Replay executes one schedule. Its steps are separated by dots, as in "A.A.t.B.A":
//
//	A   deliver client A's pending request, or finish its work
//	A2  deliver A's request to node 2, if there are several nodes
//	A'  deliver A's second pending request to the same node; the third has two primes
//	A~  deliver A's request and lose the reply
//	A!  crash A
//	t   advance the clock to the next expiry
//	w   advance the clock until a sleeping client or a watchdog sends a request or finishes
//	1x  crash node 1
//	1r  restart node 1 with its data
//	1e  restart node 1 empty
//	1t  make node 1's clock jump to its next expiry
func Replay(t *testing.T, p Plan, steps string) (*History, Finding) {
	t.Helper()
	r := p.run(t, parseSchedule(steps))
	if r.err != nil {
		t.Fatal(r.err)
	}
	return r.history, r.finding
}

// schedule is a sequence of step names.
type schedule []string

func (s schedule) String() string { return strings.Join(s, ".") }

func parseSchedule(text string) schedule {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '.' })
}

// runResult is the result of executing one schedule.
type runResult struct {
	next    []string // the steps that can follow
	state   string   // equal for schedules with the same possible futures
	history *History
	finding Finding
	err     error // the schedule has an impossible step
}

// runAll executes schedules on all CPUs and returns their results in the same order.
func (p Plan) runAll(t *testing.T, schedules []schedule) []runResult {
	t.Helper()
	results := make([]runResult, len(schedules))
	var claimed atomic.Int64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for {
				i := int(claimed.Add(1)) - 1
				if i >= len(schedules) {
					return
				}
				results[i] = p.run(t, schedules[i])
			}
		})
	}
	workers.Wait()
	for _, r := range results {
		if r.err != nil { // Each step was possible when the schedule was built.
			t.Fatalf("the code under test is not deterministic: %v", r.err)
		}
	}
	if t.Failed() {
		t.FailNow()
	}
	return results
}

// run executes one schedule in a new world and checks its history.
func (p Plan) run(t *testing.T, steps schedule) runResult {
	var r runResult
	synctest.Test(t, func(t *testing.T) {
		s := newScheduler(p, newWorld(t))
		defer func() { r.history = s.shutDown() }()
		s.start()
		r.err = s.follow(steps)
		if r.err != nil {
			return
		}
		r.next = stepNames(s.possibleSteps())
		r.state = s.state()
		r.finding = CheckLeases(s.world.History())
		if r.finding.Verdict != Safe {
			return
		}
		if len(r.next) == 0 {
			s.runFinal()
		} else {
			s.exposeLateRenewals()
		}
		r.finding = CheckLeases(s.world.History())
	})
	return r
}
