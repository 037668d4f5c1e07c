package story

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/term"
)

var runsFlag = flag.Int("runs", 2, "run each scenario this many times and require equal histories")

// simulate runs the steps with one lock. Pages embed the timeline, so it must be deterministic.
func simulate(t *testing.T, lock locks.Chapter, steps func(s *Stage)) *sim.History {
	t.Helper()
	scenario := func(w *sim.World) { steps(NewStage(w, lock)) }
	first := timeline.Run(t, scenario)
	for range *runsFlag - 1 {
		if !assert.ObjectsAreEqual(first, timeline.Run(t, scenario)) {
			t.Errorf("%s: two runs of the scenario have different histories", lock.Name())
			break
		}
	}
	return first
}

// result is what happened in one scenario with one lock.
type result struct {
	lock    locks.Chapter
	title   string
	history *sim.History
	finding sim.Finding
	reason  string // why the lock is safe; optional
	failure string // why the test fails; "" if the result is the expected one
}

// render returns the title, the timeline and the conclusion.
func (r result) render(pen term.Pen) string {
	colour, status := pen.Green, "safe"
	if r.finding.Verdict != sim.Safe {
		colour, status = pen.Red, "broken"
	} else if r.failure != "" {
		colour, status = pen.Red, "unexpected"
	}
	return colour("── "+r.title+": "+status) + "\n" +
		timeline.RenderEvents(r.history, r.finding, pen) + "\n" +
		colour(term.Wrap(r.conclusion(), ""))
}

func (r result) conclusion() string {
	switch {
	case r.finding.Verdict != sim.Safe:
		return string(r.finding.Verdict) + ": " + r.finding.Why
	case r.failure != "":
		return "unexpected: " + r.failure + "."
	case r.reason != "":
		return "safe: " + r.reason + "."
	}
	return "safe"
}

// verify fails the test and prints the timeline if the result is unexpected.
func (r result) verify(t *testing.T, summary string) {
	t.Helper()
	text := r.render(term.Stdout)
	assert.Empty(t, term.TooWide(text), "the timeline is wider than a terminal")
	if r.failure == "" {
		return
	}
	fmt.Printf("\n%s\n%s", term.Wrap(summary, ""), text) // t.Log would indent it past 80 columns.
	t.Errorf("%s: %s", r.lock.Name(), r.failure)
}

// save writes the result to the directory $REDISLOCK_RECORD, if that is set. The page generator
// looks it up there by test name and label.
func (r result) save(t *testing.T, packageDir, label string) {
	t.Helper()
	dir := os.Getenv("REDISLOCK_RECORD")
	if dir == "" {
		return
	}
	test, _, _ := strings.Cut(t.Name(), "/")
	record := sim.Record{
		Folder:  path.Base(packageDir),
		Test:    test,
		Lock:    label,
		Finding: r.finding,
		History: r.history,
	}
	data, err := json.Marshal(record)
	require.NoError(t, err)
	name := fmt.Sprintf("%s.%s.%s.json", record.Folder, test, label)
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), data, 0o644))
}
