// Package naivesetnx_test model-checks lock 01, and requires the search to find its known bugs.
package naivesetnx_test

import (
	"testing"

	"go.uber.org/goleak"

	"example.com/redislock/internal/sim"
)

func TestMain(m *testing.M) {
	sim.TuneProcess()
	goleak.VerifyTestMain(m)
}
