// Package locktest tests a single-node Redis lock built on go-redis for the bugs that the chapters
// describe. Write an [Adapter] and call [Test].
//
// The scenarios run in virtual time against an embedded Redis. They know nothing about the lock's
// keys or scripts: they inject a fault at each of its commands in turn, and then check who can
// acquire it. README.md lists the scenarios and what a pass does not prove.
package locktest

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
)

// Status is the outcome of a scenario.
type Status string

const (
	Passed  Status = "passed"
	Failed  Status = "failed"  // the lock has a bug
	Skipped Status = "skipped" // the scenario does not apply to this lock
	Errored Status = "errored" // the scenario could not be carried out, so it proves nothing
)

// Result is the outcome of one scenario.
type Result struct {
	Scenario string
	Status   Status
	Report   string // why it did not pass; for a failure, the timeline, the bug and its fix
}

// Test runs the scenarios and reports each one as a subtest of t.
// It must not be called from within synctest.Test.
func Test(t *testing.T, adapter Adapter) {
	t.Helper()
	results, err := Run(t, adapter)
	for _, result := range results {
		t.Run(result.Scenario, func(t *testing.T) {
			switch result.Status {
			case Skipped:
				t.Skip(result.Report)
			case Failed, Errored:
				fmt.Fprintln(t.Output(), result.Report)
				t.Fail()
			}
		})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Run is like [Test], but returns the results instead of failing t. If the adapter is unusable, it
// stops and returns an error together with the results so far.
func Run(t *testing.T, adapter Adapter) ([]Result, error) {
	adapter.TTL = cmp.Or(adapter.TTL, defaultTTL)
	if err := adapter.validate(); err != nil {
		return nil, fmt.Errorf("locktest: %w", err)
	}
	var results []Result
	for i, s := range scenarios {
		result, err := s.check(t, adapter)
		if err != nil {
			return results, fmt.Errorf("locktest: %s: %w", s.name, err)
		}
		// The first scenario injects no fault, so all the others would only repeat its error.
		if i == 0 && result.Status == Errored {
			return nil, fmt.Errorf("locktest: the adapter does not work:\n%s", result.Report)
		}
		results = append(results, result)
	}
	return results, nil
}

// maxFaultedCommands limits the trials of one scenario, because a lock with a watchdog never stops
// sending commands.
const maxFaultedCommands = 12

// check runs the scenario with its fault at the lock's first command, then at the second, and so
// on until a trial does not pass or the lock sends no further command.
func (s scenario) check(t *testing.T, adapter Adapter) (Result, error) {
	if slices.Contains(adapter.Skip, s.name) {
		return s.result(Skipped, "listed in Adapter.Skip"), nil
	}
	if s.needs != "" && !adapter.declares(s.needs) {
		return s.result(Skipped, "needs Adapter."+string(s.needs)), nil
	}
	for position := 1; position <= maxFaultedCommands; position++ {
		tr := newTrial(s, adapter, position)
		if err := tr.run(t); err != nil {
			return Result{}, err
		}
		if tr.result.Status != Passed || !tr.faultFired {
			return tr.result, nil
		}
	}
	return s.result(Passed, ""), nil
}

func (s scenario) result(status Status, report string) Result {
	return Result{Scenario: s.name, Status: status, Report: report}
}
