// Package redlock_test model-checks lock 06 and tests it on simulated nodes that hang, crash or
// disagree. The conformance suite covers it only with a single node.
package redlock_test

import (
	"testing"

	"go.uber.org/goleak"

	"example.com/redislock/internal/sim"
)

func TestMain(m *testing.M) {
	sim.TuneProcess()
	goleak.VerifyTestMain(m)
}
