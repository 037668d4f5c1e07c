package saferelease_test

import (
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/modelcheck"
	"example.com/redislock/internal/harness/sim"
)

// Explores every interleaving of three clients, with an expiry and one crash at any step.
func TestExplore(t *testing.T) {
	modelcheck.RunOnBoth(t, modelcheck.Search{
		Lock:    locks.Production03,
		Clients: 3,
		Budget:  sim.Budget{Crashes: 1},
	})
}

// Explores every interleaving of two clients, with an expiry and one lost reply at any step.
func TestExploreLostReply(t *testing.T) {
	modelcheck.RunOnBoth(t, modelcheck.Search{
		Lock:    locks.Production03,
		Clients: 2,
		Budget:  sim.Budget{LostReplies: 1},
	})
}
