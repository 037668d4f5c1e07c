// Package redlock_test model-checks lock 06 and tests it on simulated nodes that hang, crash or
// disagree. The conformance suite covers it only with a single node.
package redlock_test

import (
	"testing"

	"example.com/redislock/internal/harness/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }
