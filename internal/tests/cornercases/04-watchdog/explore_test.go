package watchdog_test

import (
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/modelcheck"
	"example.com/redislock/internal/harness/sim"
)

// Explores every interleaving of two clients and their renewals, with an expiry and one crash at
// any step.
func TestExplore(t *testing.T) {
	modelcheck.RunOnBoth(t, modelcheck.Search{
		Lock:    locks.Production04,
		Clients: 2,
		Budget:  sim.Budget{Crashes: 1, Renewals: 1},
	})
}

// A hung renewal is retried, and the first copy arrives before the retry, after it, or never. In
// every case the holder stops before the key expires.
func TestExploreOverlappingRenewals(t *testing.T) {
	modelcheck.RunOnBoth(t, modelcheck.Search{
		Lock:    locks.Production04,
		Clients: 1,
		Budget:  sim.Budget{Renewals: 3},
	})
}
