// Package setnxpx_test model-checks lock 02, and requires the search to find its known bugs.
package setnxpx_test

import (
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/modelcheck"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// Explores every interleaving of clients A, B and C, with an expiry and one crash at any step.
// The search must find exactly one kind of violation: a client deletes another client's key.
func TestExplore(t *testing.T) {
	modelcheck.Run(t, modelcheck.Search{
		Lock:           locks.Small02,
		Clients:        3,
		Budget:         sim.Budget{Crashes: 1},
		WantViolations: []sim.Verdict{sim.DeletedOthers},
	})
}

// Explores two clients with one lost reply. The shortest schedules are enough to find a client that
// is blocked by its own key.
func TestExploreLostReply(t *testing.T) {
	modelcheck.Run(t, modelcheck.Search{
		Lock:           locks.Small02,
		Clients:        2,
		Budget:         sim.Budget{LostReplies: 1},
		MaxSchedules:   200,
		WantViolations: []sim.Verdict{sim.Stuck, sim.DeletedOthers},
	})
}
