package docgen

import (
	"fmt"
	"strings"
	"time"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/term"
)

// timeline shows how a scenario went with one lock.
func (g *generator) timeline(_ page, args []string) (string, error) {
	r, err := g.selectRecord(args)
	if err != nil {
		return "", err
	}
	return fence("text", timeline.Render(r.History, r.Finding, term.NoColour)), nil
}

// selectRecord resolves the arguments "TestName LOCK [until 31s]".
func (g *generator) selectRecord(args []string) (sim.Record, error) {
	hasUntil := len(args) == 4 && args[2] == "until"
	if len(args) != 2 && !hasUntil {
		return sim.Record{}, fmt.Errorf("got %q, want %s", strings.Join(args, " "), scenarioUsage)
	}
	records, err := g.recordsOf(args[0])
	if err != nil {
		return sim.Record{}, err
	}
	r, err := findLock(records, args[1])
	if err != nil || !hasUntil {
		return r, err
	}
	end, err := time.ParseDuration(args[3])
	if err != nil {
		return sim.Record{}, err
	}
	return truncate(r, end)
}

func findLock(records []sim.Record, prefix string) (sim.Record, error) {
	var locks []string
	for _, r := range records {
		if strings.HasPrefix(r.Lock, prefix) {
			return r, nil
		}
		locks = append(locks, r.Lock)
	}
	return sim.Record{}, fmt.Errorf("no lock %q; choose from %s", prefix, strings.Join(locks, ", "))
}

// truncate drops the events after end. It refuses to make an unsafe lock look safe.
func truncate(r sim.Record, end time.Duration) (sim.Record, error) {
	wasUnsafe := r.Finding.Verdict != sim.Safe
	r.History = r.History.Until(end)
	r.Finding = sim.Check(r.History)
	if wasUnsafe && r.Finding.Verdict == sim.Safe {
		return sim.Record{}, fmt.Errorf("until %v hides the step at which %s fails", end, r.Lock)
	}
	return r, nil
}
