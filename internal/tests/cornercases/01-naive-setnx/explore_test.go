// Package naivesetnx_test model-checks lock 01, and requires the search to find its known bugs.
package naivesetnx_test

import (
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/modelcheck"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// Explores every interleaving of three clients, with an expiry and one crash at any step.
func TestExplore(t *testing.T) {
	modelcheck.Run(t, modelcheck.Search{
		Lock:           locks.Small01,
		Clients:        3,
		Budget:         sim.Budget{Crashes: 1},
		WantViolations: []sim.Verdict{sim.LeftNoTTL, sim.DeletedOthers},
	})
}
