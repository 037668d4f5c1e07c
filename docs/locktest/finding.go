package locktest

import "fmt"

// severity orders the outcomes of a trial.
type severity int

const (
	passed       severity = iota
	notRun                // the scenario does not apply
	skipped               // the adapter turns the scenario off
	accepted              // a weakness that the adapter accepts
	leftover              // the sequence passed, but the lock did not shut down afterwards
	weakness              // the lock is blocked until its TTL expires
	inconclusive          // the sequence could not be carried out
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

// endsScenario reports whether further trials could find nothing worse, or could not run either.
func (f finding) endsScenario() bool { return f.severity == safety || f.severity == inconclusive }

// canExplain reports whether f is serious enough to be reported in place of other.
func (f finding) canExplain(other finding) bool {
	switch other.severity {
	case safety:
		return f.severity == safety
	case liveness:
		return f.isProblem() && f.severity != weakness
	}
	return f.isProblem()
}

func (f finding) result() Result {
	result := Result{Scenario: f.scenario, Status: Failed, Report: f.report()}
	switch f.severity {
	case passed:
		result.Status = Passed
	case notRun, skipped, accepted:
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
		if root := rootCause(findings, f, f.cause); root != &findings[i] {
			findings[i].root = root
		}
	}
}

// rootCause returns the first finding that can explain f and has a cause that c follows from, or
// else has c itself.
func rootCause(findings []finding, f finding, c cause) *finding {
	for _, deeper := range c.follows {
		if root := rootCause(findings, f, deeper); root != nil {
			return root
		}
	}
	for i, other := range findings {
		if other.cause.bug == c.bug && other.canExplain(f) {
			return &findings[i]
		}
	}
	return nil
}

// blockedBy says why a scenario cannot run while the lock has another problem.
func blockedBy(f finding) string { return "see " + f.scenario }
