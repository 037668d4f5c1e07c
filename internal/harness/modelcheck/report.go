package modelcheck

import (
	"fmt"
	"strings"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/term"
)

// format describes the search's bounds, its result, and each shortest counterexample.
func (s Search) format(test string, r sim.Report) string {
	var out strings.Builder
	clients := strings.Join(s.clientNames(), ", ")
	fmt.Fprintf(&out, "\n%s: clients %s; a key can expire at any step\n", s.Lock.Name(), clients)
	for _, bound := range []struct {
		name  string
		limit int
	}{
		{"client crashes", s.Budget.Crashes},
		{"lost replies", s.Budget.LostReplies},
		{"delivered renewals", s.Budget.Renewals},
		{"node outages", s.Budget.Outages},
		{"node restarts without data", s.Budget.EmptyRestarts},
		{"clock jumps", s.Budget.ClockJumps},
	} {
		if bound.limit > 0 {
			fmt.Fprintf(&out, "%s: up to %d, at any step\n", bound.name, bound.limit)
		}
	}

	scope := "partial"
	if r.Exhaustive {
		scope = "exhaustive"
	}
	fmt.Fprintf(&out, "%s search: %d schedules of up to %d steps, %d distinct states\n",
		scope, r.Schedules, r.Longest, r.States)
	fmt.Fprintf(&out, "schedules with a violation: %d\n", r.Broken)
	for _, c := range r.Shortest {
		fmt.Fprintf(&out, "\nShortest counterexample for %q:\n\n", c.Finding.Verdict)
		out.WriteString(timeline.Render(c.History, c.Finding, term.Stdout))
		fmt.Fprintf(&out, "\nTo replay it:\n%s\n", s.replayCommand(test, c.Schedule))
	}
	fmt.Fprintf(&out, "\n(%.0f schedules per second)\n", float64(r.Schedules)/r.Elapsed.Seconds())
	return out.String()
}

func (s Search) replayCommand(test, schedule string) string {
	return strings.Join([]string{
		"go test -v ./internal/tests/cornercases/" + s.Lock.Dir,
		"-run " + shellQuote(strings.ReplaceAll(test, "/", "$/")+"$"),
		"-schedule=" + shellQuote(schedule),
	}, " \\\n    ")
}

// shellQuote protects the ! and ' of a schedule from the shell.
func shellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
