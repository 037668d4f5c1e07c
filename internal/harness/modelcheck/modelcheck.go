// Package modelcheck model-checks a chapter's lock: it runs [sim.Explore] on clients that each
// acquire the lock, work and release it, and reports the shortest counterexamples.
package modelcheck

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/story"
	"example.com/redislock/internal/harness/term"
)

var scheduleFlag = flag.String("schedule", "",
	"replay one schedule of an exploration, such as A.A.t.B.A")

// scheduleLimit bounds a search that is expected to be exhaustive.
const scheduleLimit = 200_000

// Search describes the interleavings to explore, and the violations that they must contain.
type Search struct {
	Lock    locks.Chapter
	Clients int // named A, B and so on
	Budget  sim.Budget
	Nested  bool // each client acquires the lock a second time while it holds it
	Year    int  // if set, when the schedules begin; see [sim.World.StartIn]

	// If set, these change the nodes before the clients start, and before client Z acquires the lock
	// at the end of a schedule.
	BeforeStart, BeforeFinal func(s *story.Stage)

	// MaxSchedules stops the search after the shortest schedules. If it is zero, the search must
	// be exhaustive.
	MaxSchedules int

	WantViolations []sim.Verdict // exactly these; none if the lock must be safe
}

// RunOnBoth runs a search on a chapter's lock.go and on its production lock, s.Lock.
func RunOnBoth(t *testing.T, s Search) {
	t.Helper()
	small := s
	small.Lock = s.Lock.Small()
	t.Run("lock.go", func(t *testing.T) { Run(t, small) })
	t.Run("production", func(t *testing.T) { Run(t, s) })
}

// Run explores every interleaving of the clients' commands, key expiries and the faults in the
// budget. With -schedule, it replays that schedule and prints its timeline instead.
func Run(t *testing.T, s Search) {
	t.Helper()
	if *scheduleFlag != "" {
		h, f := sim.Replay(t, s.plan(), *scheduleFlag)
		fmt.Print("\n", timeline.Render(h, f, term.Stdout))
		return
	}
	mustBeExhaustive := s.MaxSchedules == 0
	if sim.RaceDetector {
		s = s.shrunk()
	}

	report := sim.Once(t, func() sim.Report { return sim.Explore(t, s.plan()) })
	var got []sim.Verdict
	for _, c := range report.Shortest {
		got = append(got, c.Finding.Verdict)
	}
	assert.ElementsMatch(t, s.WantViolations, got, "violations of %s", s.Lock.Name())
	if mustBeExhaustive {
		assert.True(t, report.Exhaustive, "the search stopped after %d schedules", report.Schedules)
	}
	if testing.Verbose() || t.Failed() {
		text := s.format(t.Name(), report)
		assert.Empty(t, term.TooWide(text))
		fmt.Print(text) // t.Log would indent it past 80 columns.
	}
}

// shrunk returns a search that is small enough for the race detector, which is about ten times
// slower.
func (s Search) shrunk() Search {
	s.Clients = min(2, s.Clients)
	if len(s.WantViolations) == 0 {
		s.MaxSchedules /= 4
	}
	if s.Budget.Renewals > 0 {
		s.Budget.Crashes = 0
		s.Budget.Renewals = 1
	}
	return s
}

func (s Search) clientNames() []string {
	var names []string
	for i := range rune(s.Clients) {
		names = append(names, string('A'+i))
	}
	return names
}

func (s Search) plan() sim.Plan {
	plan := sim.Plan{
		TTL:          story.TTL,
		MaxSchedules: cmp.Or(s.MaxSchedules, scheduleLimit),
		Budget:       s.Budget,
	}
	plan.Setup = func(w *sim.World) []sim.Process {
		if s.Year != 0 {
			w.StartIn(s.Year)
		}
		stage := story.NewStage(w, s.Lock)
		if s.BeforeStart != nil {
			s.BeforeStart(stage)
		}
		var processes []sim.Process
		for _, name := range s.clientNames() {
			a := stage.Actor(name)
			run := func() { withLock(a.Context(), w, a, func(context.Context) { a.Work() }) }
			if s.Nested {
				run = func() { reenterAndWork(w, a) }
			}
			processes = append(processes, sim.Process{Client: a.Client, Run: run})
		}
		return processes
	}
	plan.Final = func(w *sim.World) {
		stage := story.NewStage(w, s.Lock)
		if s.BeforeFinal != nil {
			s.BeforeFinal(stage)
		}
		z := stage.Actor("Z")
		z.Do(func() { checkAvailable(w, z) })
		w.AdvanceTo(w.Now() + time.Second) // Z may have to wait for a node that is down.
	}
	return plan
}
