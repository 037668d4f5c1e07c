package contract_test

import (
	"path"
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/testenv"
	"example.com/redislock/internal/tests/contract"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// The chapters run the suite's load cases at a reduced size. This test runs them in full, and
// counts what calls cost in each kind of outage.
// Covers C13 in docs/faults.md.
func TestContractUnderLoad(t *testing.T) {
	for _, ch := range locks.Production {
		t.Run(path.Base(ch.Dir), func(t *testing.T) { contract.RunLoad(t, ch) })
	}
}

// The chapters run the renewal stress cases at their smallest size. This test scales them with
// REDISLOCK_LONG.
func TestRenewalUnderStress(t *testing.T) {
	for _, ch := range locks.Production {
		if renews := ch.ErrLockLost != nil; renews {
			t.Run(path.Base(ch.Dir), func(t *testing.T) { contract.RunStress(t, ch) })
		}
	}
}
