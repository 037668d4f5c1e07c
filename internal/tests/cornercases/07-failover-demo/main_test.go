// Package failover_test tests the fencing tokens and the Guard of lock 07, in the simulator.
// docs/quorum-fencing.md describes the protocol.
package failover_test

import (
	"testing"

	"example.com/redislock/internal/harness/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }
