package story

import (
	"fmt"
	"slices"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
)

// Expect lists the expected verdicts under keys such as "lock 03". An entry also applies to later
// locks, up to the next entry. Locks before the first entry are not run. Lock 00 is an in-process
// mutex.
type Expect map[string]Expectation

// Expectation is the verdict that a lock must get.
type Expectation struct {
	verdict sim.Verdict
	reason  string
}

// The violations that a scenario can expect. Package sim defines them.
var (
	TwoHolders    = Expectation{verdict: sim.TwoHolders}
	DeletedOthers = Expectation{verdict: sim.DeletedOthers}
	Stuck         = Expectation{verdict: sim.Stuck}
	StaleWrite    = Expectation{verdict: sim.StaleWrite}
	SelfBlocked   = Expectation{verdict: sim.SelfBlocked}
)

// Safe expects no violation. The reason is printed below the timeline.
func Safe(reason string) Expectation { return Expectation{verdict: sim.Safe, reason: reason} }

// mismatch explains how a result differs from the expectation, or returns "".
func (want Expectation) mismatch(h *sim.History, f sim.Finding) string {
	switch {
	case f.Verdict != want.verdict:
		return fmt.Sprintf("got %q, want %q", f.Verdict, want.verdict)
	case f.Verdict == sim.Safe && h.EndsBlocked():
		return "the last client finds the lock busy, although the critical section is empty"
	case !h.Contended():
		return "the clients never compete for the lock, so the scenario proves nothing"
	}
	return ""
}

func expectKey(lock locks.Chapter) string { return "lock " + lock.Number() }

func (x Expect) validate() error {
	for key := range x {
		matches := func(lock locks.Chapter) bool { return expectKey(lock) == key }
		if !slices.ContainsFunc(locks.All, matches) {
			return fmt.Errorf("there is no %q", key)
		}
	}
	return nil
}

// of returns the entry that applies to a lock, or the zero Expectation.
func (x Expect) of(lock locks.Chapter) Expectation {
	latest := ""
	for key := range x {
		if key <= expectKey(lock) {
			latest = max(latest, key)
		}
	}
	return x[latest]
}

func (x Expect) covers(lock locks.Chapter) bool { return x.of(lock) != Expectation{} }

// locks returns the locks that have an expectation, in chapter order.
func (x Expect) locks() []locks.Chapter {
	var covered []locks.Chapter
	for _, lock := range locks.All {
		if x.covers(lock) {
			covered = append(covered, lock)
		}
	}
	return covered
}
