package setnxpx_test

import (
	"testing"

	"example.com/redislock/internal/modelcheck"
	"example.com/redislock/internal/sim"
)

// Explores every interleaving of clients A, B and C, with an expiry and one crash at any step.
// The search must find exactly one kind of violation: a client deletes another client's key.
func TestExplore(t *testing.T) {
	modelcheck.All(t, "02", "ABC", sim.Plan{Crashes: 1}, sim.DeletedOthers)
}

// Explores two clients with one lost reply. The shortest schedules are enough to find a client that
// is blocked by its own key.
func TestExploreLostReply(t *testing.T) {
	plan := sim.Plan{LostReplies: 1, MaxSchedules: 200}
	modelcheck.All(t, "02", "AB", plan, sim.Stuck, sim.DeletedOthers)
}
