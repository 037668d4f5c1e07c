package naivesetnx_test

import (
	"testing"

	"example.com/redislock/internal/modelcheck"
	"example.com/redislock/internal/sim"
)

// Explores every interleaving of three clients, with an expiry and one crash at any step.
func TestExplore(t *testing.T) {
	modelcheck.All(t, "01", "ABC", sim.Plan{Crashes: 1}, sim.LeftNoTTL, sim.DeletedOthers)
}
