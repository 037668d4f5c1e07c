// Package modelcheck model-checks a chapter's lock: it runs [sim.Explore] on clients that each
// acquire the lock, work and release it, and reports the shortest counterexamples.
package modelcheck

import (
	"cmp"
	"flag"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/locks"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
	"example.com/redislock/internal/story"
	"example.com/redislock/internal/term"
)

var scheduleFlag = flag.String("schedule", "",
	"replay one schedule of an exploration, such as A.A.t.B.A")

// scheduleLimit bounds a search that is expected to be exhaustive.
const scheduleLimit = 200_000

// All explores every interleaving of the clients' commands, key expiries and the plan's faults, and
// requires exactly the violations in want. Each letter of clients names one client. Unless
// plan.MaxSchedules is set, the search must be exhaustive.
//
// With -schedule, All replays that schedule and prints its timeline instead.
func All(t *testing.T, chapter, clients string, plan sim.Plan, want ...sim.Verdict) {
	t.Helper()
	lock, ok := locks.ByNumber(chapter)
	require.True(t, ok, "there is no chapter %q", chapter)
	s := search{lock: lock, clients: clients, limits: plan}

	if *scheduleFlag != "" {
		h, f := sim.Replay(t, s.plan(), *scheduleFlag)
		fmt.Print("\n", timeline.Render(h, f, term.Stdout))
		return
	}
	if sim.RaceDetector {
		s.shrink(want)
	}

	report := sim.Once(t, func() sim.Report { return sim.Explore(t, s.plan()) })
	var got []sim.Verdict
	for _, c := range report.Shortest {
		got = append(got, c.Finding.Verdict)
	}
	assert.ElementsMatch(t, want, got, "violations of %s", lock.Dir)
	if plan.MaxSchedules == 0 {
		assert.True(t, report.Exhaustive, "the search stopped after %d schedules", report.Schedules)
	}
	if testing.Verbose() || t.Failed() {
		text := s.format(t.Name(), report)
		assert.Empty(t, term.TooWide(text))
		fmt.Print(text) // t.Log would indent it past 80 columns.
	}
}

// search is one exploration of one lock.
type search struct {
	lock    locks.Chapter
	clients string
	limits  sim.Plan // only the fault and schedule limits are set
}

// shrink makes the search small enough for the race detector, which is about ten times slower.
func (s *search) shrink(want []sim.Verdict) {
	s.clients = s.clients[:min(2, len(s.clients))]
	if len(want) == 0 {
		s.limits.MaxSchedules /= 4
	}
	if s.limits.Renewals > 0 {
		s.limits.Crashes = 0
		s.limits.Renewals = 1
	}
}

func (s *search) plan() sim.Plan {
	plan := s.limits
	plan.MaxSchedules = cmp.Or(plan.MaxSchedules, scheduleLimit)
	plan.TTL = story.TTL
	plan.Setup = func(w *sim.World) []sim.Process {
		stage := story.NewStage(w, s.lock)
		var processes []sim.Process
		for _, name := range s.clients {
			a := stage.Actor(string(name))
			run := func() { acquireWorkRelease(w, a) }
			processes = append(processes, sim.Process{Client: a.Client, Run: run})
		}
		return processes
	}
	plan.Final = func(w *sim.World) {
		z := story.NewStage(w, s.lock).Actor("Z")
		z.Do(func() { checkAvailable(w, z) })
	}
	return plan
}
