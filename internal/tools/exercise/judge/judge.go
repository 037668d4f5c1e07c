// Package judge tests solutions to the exercises against named requirements.
//
// It runs a solution on a simulated network in virtual time, and looks only at its results and at
// the lock's key. A fault, such as a lost reply, is injected at each command in turn, so the
// verdict does not depend on which Redis commands a solution uses.
package judge

import (
	"cmp"
	"fmt"
	"testing"

	"example.com/redislock/internal/harness/sim"
)

// Solution holds the functions of one exercise. Each chapter has a type with the signatures of its
// lock.go, such as Lock01.
type Solution interface {
	requirements() []requirement
}

// requirement is a statement about a solution, and a scenario that tries to refute it. The scenario
// calls trial.suspect to say why a solution may fail it.
type requirement struct {
	statement string
	scenario  func(*trial)
}

// Test checks the requirements in order and prints a line for each. It stops at the first
// violation, because later scenarios rely on earlier requirements.
func Test(t *testing.T, solution Solution) {
	sim.SilenceRedisLog()
	requirements := solution.requirements()
	for i, r := range requirements {
		// Printed first, so that if the solution crashes, the output shows which requirement it was.
		fmt.Print(progress(i+1, len(requirements), r.statement))
		report, leak := r.check(t)
		if report != "" {
			fmt.Printf("FAILED\n\n%s", report)
			t.FailNow()
		}
		fmt.Println("ok")
		if leak != "" {
			fmt.Printf("\n%s ... FAILED\n\n%s", noLeak, leak)
			t.FailNow()
		}
	}
}

// maxFaultPosition limits the runs of one scenario, because a watchdog never stops sending commands.
const maxFaultPosition = 12

// check runs the scenario with its fault at the first command, then at the second, and so on until
// the fault no longer fires. It describes the first violation and the first leak, if any.
func (r requirement) check(t *testing.T) (report, leak string) {
	for position := 1; position <= maxFaultPosition; position++ {
		tr := &trial{statement: r.statement, faultPosition: position}
		tr.run(t, r.scenario)
		leak = cmp.Or(leak, tr.leak)
		if tr.report != "" || !tr.faultFired.Load() {
			return tr.report, leak
		}
	}
	return "", leak
}
