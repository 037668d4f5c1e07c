package story

import (
	"fmt"
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
)

// Comparison is a wrong and a right way to use a lock that is itself correct.
type Comparison struct {
	Dir          string // the test's package, such as "docs/around"
	Featured     bool   // it is the package's main comparison, printed last and always in full
	Summary      string // what goes wrong, in a sentence or two
	Check        func(*sim.History) sim.Finding
	Wrong, Right Variant
}

// Variant is one side of a Comparison.
type Variant struct {
	Name  string
	Steps func(s *Stage)
}

// Compare checks that c.Wrong causes a violation and c.Right does not. It shows both with chapter
// 04's lock.go, and repeats them with chapter 07's and with both production locks, to prove that a
// stronger lock does not help. The package's TestMain must call [Main].
func Compare(t *testing.T, c Comparison) {
	t.Helper()
	wrong, right := c.runWith(t, locks.Small04)
	wrong.save(t, c.Dir, "wrong")
	right.save(t, c.Dir, "right")
	if t.Failed() {
		return
	}
	for _, lock := range []locks.Chapter{locks.Production04, locks.Small07, locks.Production07} {
		c.runWith(t, lock)
	}

	section := newSection(t, c.Summary, c.Featured, []result{wrong, right})
	addSection(section)
	checkGolden(t, c.Dir, section)
}

func (c Comparison) runWith(t *testing.T, lock locks.Chapter) (wrong, right result) {
	t.Helper()
	run := func(v Variant) result {
		h := simulate(t, lock, v.Steps)
		return result{lock: lock, title: v.Name, history: h, finding: c.Check(h)}
	}

	wrong = run(c.Wrong)
	if wrong.finding.Verdict == sim.Safe {
		wrong.failure = fmt.Sprintf("%q is safe, want a violation", c.Wrong.Name)
	}
	wrong.verify(t, c.Summary)

	right = run(c.Right)
	if right.finding.Verdict != sim.Safe {
		right.failure = fmt.Sprintf("%q ends in %q, want safe", c.Right.Name, right.finding.Verdict)
	}
	right.verify(t, c.Summary)
	return wrong, right
}
