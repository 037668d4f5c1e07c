package redlock_test

import (
	"testing"

	"example.com/redislock/internal/modelcheck"
	"example.com/redislock/internal/sim"
)

// Two clients and three nodes have too many interleavings for an exhaustive search, so this runs
// the shortest ones. Package sim searches a simplified quorum lock exhaustively.
func TestExplore(t *testing.T) {
	skipIfShort(t)
	limit := max(500, sim.Long(20_000))
	t.Run("a node dies", func(t *testing.T) {
		modelcheck.All(t, "06", "AB", sim.Plan{Outages: 1, MaxSchedules: limit})
	})
	t.Run("a client crashes, a reply is lost", func(t *testing.T) {
		modelcheck.All(t, "06", "AB", sim.Plan{Crashes: 1, LostReplies: 1, MaxSchedules: limit})
	})
}

// Q6: a node that restarts empty, or whose clock jumps, gives two clients valid leases.
func TestExploreFindsTheLimits(t *testing.T) {
	skipIfShort(t)
	if sim.RaceDetector {
		t.Skip("too slow under the race detector")
	}
	t.Run("a node comes back empty", func(t *testing.T) {
		modelcheck.All(t, "06", "AB", sim.Plan{EmptyRestarts: 1, MaxSchedules: 500}, sim.TwoValidLeases)
	})
	t.Run("a clock jumps", func(t *testing.T) {
		modelcheck.All(t, "06", "AB", sim.Plan{ClockJumps: 1, MaxSchedules: 500}, sim.TwoValidLeases)
	})
}

func skipIfShort(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds")
	}
}
