package timeline

import (
	"fmt"
	"strings"
	"testing"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/term"
)

// PrintReport writes a test's description and its timeline to the test's output. Both are
// optional. It does not fail the test.
func PrintReport(t *testing.T, description string, h *sim.History) {
	indent := 4 * (1 + strings.Count(t.Name(), "/")) // added by go test
	width := term.Columns - indent

	var out strings.Builder
	if description != "" {
		out.WriteString(wrap(description, width) + "\n\n")
	}
	if h != nil && len(h.Events) > 0 {
		f := sim.Check(h)
		out.WriteString(layout(tabulate(h, f), width, term.NoColour) + "\n")
		if f.Verdict != sim.Safe {
			out.WriteString(verdict(f, width, term.NoColour) + "\n")
		}
	}
	fmt.Fprint(t.Output(), out.String())
}

// Run is [sim.Run], and prints the timeline if the test fails during the scenario.
func Run(t *testing.T, scenario func(w *sim.World)) *sim.History {
	t.Helper()
	failedBefore := t.Failed()
	var world *sim.World
	defer func() { // Deferred, because a failure ends the test's goroutine.
		if world != nil && t.Failed() && !failedBefore {
			PrintReport(t, "", world.History())
		}
	}()
	return sim.Run(t, func(w *sim.World) {
		world = w
		scenario(w)
	})
}

// Show is [Run] for tests that a page tells the reader to run: with -v it also prints the
// timeline of a passing test, if that fits on a screen.
func Show(t *testing.T, scenario func(w *sim.World)) *sim.History {
	t.Helper()
	const screenRows = 50
	h := Run(t, scenario)
	if testing.Verbose() && !t.Failed() && len(rows(h, sim.Check(h))) < screenRows {
		PrintReport(t, "", h)
	}
	return h
}
