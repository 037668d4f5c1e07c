// Package reentrant_test tests how the nested acquisitions of lock 05 share one key, in the
// simulator. It also model-checks the chapter's protocol against flawed alternatives.
package reentrant_test

import (
	"testing"

	"go.uber.org/goleak"

	"example.com/redislock/internal/sim"
)

func TestMain(m *testing.M) {
	sim.TuneProcess()
	goleak.VerifyTestMain(m)
}
