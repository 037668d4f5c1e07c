package redlock_test

import (
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/modelcheck"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/testenv"
)

// Two clients and three nodes have too many interleavings for an exhaustive search, so this runs
// the shortest ones. Package sim searches a simplified quorum lock exhaustively.
func TestExploreNodeCrash(t *testing.T) {
	skipIfShort(t)
	modelcheck.RunOnBoth(t, modelcheck.Search{
		Lock:         locks.Production06,
		Clients:      2,
		Budget:       sim.Budget{Outages: 1},
		MaxSchedules: max(500, testenv.LongRunSize(20_000)),
	})
}

func TestExploreClientCrashAndLostReply(t *testing.T) {
	skipIfShort(t)
	modelcheck.RunOnBoth(t, modelcheck.Search{
		Lock:         locks.Production06,
		Clients:      2,
		Budget:       sim.Budget{Crashes: 1, LostReplies: 1},
		MaxSchedules: max(500, testenv.LongRunSize(20_000)),
	})
}

// A node that restarts empty, or whose clock jumps, gives two clients valid leases. Only the
// production lock shows that in a short search, because it does not wait for the third node. The
// chapter's scenarios show both failures with lock.go.
// Covers Q6 in docs/faults.md.
func TestExploreFindsTwoHolders(t *testing.T) {
	skipIfShort(t)
	if sim.RaceDetector {
		t.Skip("too slow under the race detector")
	}
	t.Run("a node restarts empty", func(t *testing.T) {
		modelcheck.Run(t, modelcheck.Search{
			Lock:           locks.Production06,
			Clients:        2,
			Budget:         sim.Budget{EmptyRestarts: 1},
			MaxSchedules:   500,
			WantViolations: []sim.Verdict{sim.TwoValidLeases},
		})
	})
	t.Run("a clock jumps", func(t *testing.T) {
		modelcheck.Run(t, modelcheck.Search{
			Lock:           locks.Production06,
			Clients:        2,
			Budget:         sim.Budget{ClockJumps: 1},
			MaxSchedules:   500,
			WantViolations: []sim.Verdict{sim.TwoValidLeases},
		})
	})
}

func skipIfShort(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds")
	}
}
