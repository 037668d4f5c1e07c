package saferelease_test

import (
	"testing"

	"example.com/redislock/internal/modelcheck"
	"example.com/redislock/internal/sim"
)

// Explores every interleaving of three clients, with an expiry and one crash at any step.
func TestExplore(t *testing.T) {
	modelcheck.All(t, "03", "ABC", sim.Plan{Crashes: 1})
}

// Explores every interleaving of two clients, with an expiry and one lost reply at any step.
func TestExploreLostReply(t *testing.T) {
	modelcheck.All(t, "03", "AB", sim.Plan{LostReplies: 1})
}
