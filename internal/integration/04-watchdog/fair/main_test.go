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
