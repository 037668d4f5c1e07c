package locktest

import "fmt"

// severity orders the outcomes of a trial.
type severity int

const (
	passed       severity = iota
	notRun                // the scenario does not apply, or is skipped
	accepted              // a weakness that the adapter accepts
	leftover              // the script passed, but the lock did not shut down afterwards
	weakness              // the lock is blocked until its TTL expires
	inconclusive          // the script could not be carried out
	liveness              // the lock or its caller stays blocked
	safety                // two clients can act as the holder
)

// finding is the outcome of a trial, or the most severe one of a scenario.
type finding struct {
	scenario string
	severity severity
	evidence string // the timeline and what it shows, or why the scenario did not run
	cause    cause
	root     *finding // the finding that this one follows from, if any
}

// worse returns the more severe of two findings, or the first.
func worse(first, second finding) finding {
	if second.severity > first.severity {
		return second
	}
	return first
}

func (f finding) isProblem() bool { return f.severity > accepted }

func (f finding) result() Result {
	result := Result{Scenario: f.scenario, Status: Failed, Report: f.report()}
	switch f.severity {
	case passed:
		result.Status = Passed
	case notRun, accepted:
		result.Status = Skipped
	case inconclusive:
		result.Status = Errored
	}
	return result
}

func (f finding) report() string {
	switch {
	case f.root != nil:
		return fmt.Sprintf("%s\nfollows from %s\n%s",
			f.evidence, f.root.scenario, f.root.cause.diagnosis())
	case f.isProblem() && f.cause.fix != fix{}:
		return f.evidence + "\n" + f.cause.diagnosis()
	}
	return f.evidence
}

func (c cause) diagnosis() string {
	if c.fix == (fix{}) {
		return "problem:    " + c.bug
	}
	return fmt.Sprintf("likely bug: %s\nfixed in:   chapter %s/lock.go, func %s",
		c.bug, c.fix.chapter, c.fix.function)
}

// linkRootCauses sets the root of every problem that another one explains.
func linkRootCauses(findings []finding) {
	for i, f := range findings {
		if !f.isProblem() {
			continue
		}
		if root := f.rootCause(findings, f.cause); root != &findings[i] {
			findings[i].root = root
		}
	}
}

// rootCause returns the first finding with a cause that explains c, or else with c itself.
func (f finding) rootCause(findings []finding, c cause) *finding {
	for _, deeper := range c.follows {
		if root := f.rootCause(findings, deeper); root != nil {
			return root
		}
	}
	for i, other := range findings {
		hidesSafetyBug := f.severity == safety && other.severity != safety
		if other.isProblem() && other.cause.bug == c.bug && !hidesSafetyBug {
			return &findings[i]
		}
	}
	return nil
}

// blockedBy says why a scenario cannot run while the lock has another problem.
func blockedBy(f finding) string { return f.scenario + " must pass first" }
