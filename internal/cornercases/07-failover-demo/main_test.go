// Package failover_test tests the fencing tokens and the Guard of lock 07, in the simulator.
// docs/quorum-fencing.md describes the protocol.
package failover_test

import (
	"testing"

	"go.uber.org/goleak"

	"example.com/redislock/internal/sim"
)

func TestMain(m *testing.M) {
	sim.TuneProcess()
	goleak.VerifyTestMain(m)
}
