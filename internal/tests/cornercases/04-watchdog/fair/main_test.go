// Package fair_test tests the fair lock's queue and wake-ups under faults, in the simulator. The
// tests on real servers are in internal/tests/realservers/fair.
package fair_test

import (
	"testing"

	"example.com/redislock/internal/harness/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }
