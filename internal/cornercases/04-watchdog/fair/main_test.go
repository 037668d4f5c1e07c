// Package fair_test tests the fair lock's queue and wake-ups under faults, in the simulator. The
// tests on real servers are in internal/realservers/fair.
package fair_test

import (
	"testing"

	"go.uber.org/goleak"

	"example.com/redislock/internal/sim"
)

func TestMain(m *testing.M) {
	sim.TuneProcess()
	goleak.VerifyTestMain(m)
}
