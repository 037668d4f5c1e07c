// Package locktest tests a single-node Redis lock for the bugs that the chapters describe. Write an
// [Adapter] and call [Test].
//
// The scenarios run in virtual time against an embedded Redis. They know nothing about the lock's
// keys or scripts: they inject a fault at each of its commands in turn, and then check who can
// acquire it. README.md lists the scenarios and what "safe" does not prove.
package locktest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// Status is the outcome of a scenario.
type Status string

const (
	Passed  Status = "passed"
	Failed  Status = "failed"  // the lock has a bug
	Skipped Status = "skipped" // the scenario does not apply, or its failure is accepted
	Errored Status = "errored" // the scenario could not be carried out, so it proves nothing
)

// Result is the outcome of one scenario.
type Result struct {
	Scenario string
	Status   Status
	Report   string // why it did not pass; for a failure, the timeline, the bug and its fix
}

// Test runs the scenarios and prints a verdict. Each scenario is a subtest of t, and each bug fails
// one of them. Test must not be called from within synctest.Test.
func Test(t *testing.T, adapter Adapter) {
	t.Helper()
	findings, err := examine(t, adapter)
	if err != nil {
		t.Fatal(err)
	}
	out := t.Output()
	if !slices.ContainsFunc(findings, finding.isProblem) && !testing.Verbose() {
		out = os.Stdout // A test that passes discards its output, and with it what was not tested.
	}
	text := summary(adapter, findings)
	fmt.Fprintln(out, text)
	for _, f := range findings {
		t.Run(f.scenario, func(t *testing.T) {
			switch result := f.result(); {
			case f.root != nil:
				t.Skip("follows from " + f.root.scenario)
			case result.Status == Skipped:
				t.Skip(result.Report)
			case result.Status != Passed:
				fmt.Fprintln(t.Output(), result.Report)
				t.Fail()
			}
		})
	}
	// Repeat the verdict, because the timelines and the lock's own logs may fill the screen.
	verdictLine, _, _ := strings.Cut(text, "\n")
	fmt.Fprintln(out, verdictLine)
}

// Run is like [Test], but returns the results instead of failing t. They include the failures that
// follow from another one. If no scenario can run, it returns an error.
func Run(t *testing.T, adapter Adapter) ([]Result, error) {
	findings, err := examine(t, adapter)
	var results []Result
	for _, f := range findings {
		results = append(results, f.result())
	}
	return results, err
}

// examine returns one finding for each scenario.
func examine(t *testing.T, adapter Adapter) ([]finding, error) {
	if err := adapter.validate(); err != nil {
		return nil, fmt.Errorf("locktest: %w", err)
	}
	flushPools()
	first := scenarios[0].check(t, adapter)
	if first.severity == inconclusive {
		return nil, fmt.Errorf("locktest: the lock or its adapter fails without any fault:\n%s",
			first.evidence)
	}
	findings := []finding{first}
	for _, s := range scenarios[1:] {
		if first.severity >= liveness {
			reason := blockedBy(first)
			findings = append(findings, finding{scenario: s.name, severity: notRun, evidence: reason})
			continue
		}
		findings = append(findings, s.check(t, adapter))
	}
	linkRootCauses(findings)
	return findings, nil
}

const listedInSkip = "listed in Adapter.Skip"

// check returns the scenario's most severe finding.
func (s scenario) check(t *testing.T, adapter Adapter) finding {
	if slices.Contains(adapter.Skip, s.name) {
		return finding{scenario: s.name, severity: skipped, evidence: listedInSkip}
	}
	if !adapter.declares(s.needs) {
		reason := "needs Adapter." + string(s.needs)
		return finding{scenario: s.name, severity: notRun, evidence: reason}
	}
	var worst finding
	for _, sequence := range s.sequences {
		f := s.explore(t, adapter, sequence)
		worst = worse(worst, f)
		if f.endsScenario() {
			break
		}
	}
	worst.scenario = s.name
	return worst
}

// maxFaultedCommands limits the trials of one sequence, because a lock with a watchdog never stops
// sending commands.
const maxFaultedCommands = 12

// explore runs the sequence with its fault at the lock's first command, then at the second, and
// so on until the lock sends no further command. It returns the most severe finding.
func (s scenario) explore(t *testing.T, adapter Adapter, sequence sequence) finding {
	var worst finding
	for position := 1; position <= maxFaultedCommands; position++ {
		tr := newTrial(t, s, adapter, position)
		f := tr.run(sequence)
		worst = worse(worst, f)
		if f.endsScenario() || !tr.faultFired.Load() {
			break
		}
	}
	return worst
}
