package levelgen

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/tools/game"
)

// result is the outcome of running one schedule.
type result struct {
	history *sim.History
	finding sim.Finding
	next    []string                // the legal moves
	refused map[string]game.Refusal // the other moves
	last    game.State              // see scheduler.last
	origins map[string]origin       // by client
}

// play runs a schedule against the real lock, followed by the epilogue if no move is left.
func (spec LevelSpec) play(t *testing.T, schedule string) (res result) {
	t.Helper()
	illegalMove := ""
	history := timeline.Run(t, func(w *sim.World) {
		s := newScheduler(spec, w)
		for i, letter := range schedule {
			if moves, _ := s.moves(); !slices.Contains(moves, string(letter)) {
				illegalMove = fmt.Sprintf("lock %s: after %q, move %q is not one of %q",
					spec.Lock, schedule[:i], letter, moves)
				return
			}
			s.move(string(letter))
		}
		res.next, res.refused = s.moves()
		res.last = s.last
		res.origins = s.origins()
		if len(res.next) == 0 {
			s.epilogue()
		}
	})
	if illegalMove != "" {
		t.Fatal(illegalMove)
	}
	res.history = withoutSchedulerEvents(history)
	res.finding = sim.Check(res.history)
	if res.finding.Verdict == sim.StaleWrite {
		res.finding = blamePausedClient(res.history)
	}
	return res
}

// blamePausedClient returns a finding at the write that follows the pause. The checker reports the
// second of two sales, which can be the rightful holder's.
func blamePausedClient(h *sim.History) sim.Finding {
	paused := ""
	for i, e := range h.Events {
		if e.Text == sim.Freezes {
			paused = e.Client
		}
		if e.Kind == sim.Write && e.Client == paused {
			why := fmt.Sprintf("at %v %s writes, although its key expired during the pause.",
				e.RoundedAt(), paused)
			return sim.Finding{Verdict: sim.StaleWrite, EventIndex: i, Why: why}
		}
	}
	panic("levelgen: a stale write without a pause")
}

// playAll runs every schedule breadth first, each in a new simulation.
func (spec LevelSpec) playAll(t *testing.T) map[string]result {
	t.Helper()
	all := map[string]result{}
	schedules := []string{""}
	for len(schedules) > 0 {
		runs := make([]result, len(schedules))
		var wg sync.WaitGroup
		for i, schedule := range schedules {
			wg.Go(func() { runs[i] = spec.play(t, schedule) })
		}
		wg.Wait()
		var longer []string
		for i, res := range runs {
			all[schedules[i]] = res
			for _, move := range res.next {
				longer = append(longer, schedules[i]+move)
			}
		}
		schedules = longer
	}
	return all
}
