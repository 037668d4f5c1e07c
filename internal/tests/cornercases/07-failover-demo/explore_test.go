package failover_test

import (
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/modelcheck"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/story"
	"example.com/redislock/internal/harness/testenv"
)

// Explores every interleaving of two clients on one node, with an expiry and one lost reply at any
// step. Each holder's fencing token must exceed the previous one's.
func TestExploreOneNode(t *testing.T) {
	lock := locks.Production07
	lock.Nodes = 1
	search := modelcheck.Search{Lock: lock, Clients: 2, Budget: sim.Budget{LostReplies: 1}}
	t.Run("small fences", func(t *testing.T) { modelcheck.RunOnBoth(t, search) })
	search.Year = 2030
	t.Run("large fences", func(t *testing.T) { modelcheck.RunOnBoth(t, search) })
}

// Only N1 has a high counter, and it is down when the next client acquires the lock. However the
// first client's requests interleave with expiries, the second gets a higher fencing token.
func TestExploreDivergedCounters(t *testing.T) {
	testenv.SkipUnlessLong(t)
	if sim.RaceDetector {
		t.Skip("too slow with the race detector")
	}
	modelcheck.Run(t, modelcheck.Search{
		Lock:        locks.Small07,
		Clients:     1,
		BeforeStart: func(s *story.Stage) { s.N(1).Set("fence:{lock:x}", "5", 0) },
		BeforeFinal: func(s *story.Stage) { s.N(1).Crash() },
	})
}
