// Package watchdog_test model-checks lock 04 and tests, in virtual time, its known limits, a
// cluster failover and many leases in one process.
package watchdog_test

import (
	"context"
	"testing"
	"time"

	"example.com/redislock/internal/harness/testenv"
)

const (
	ttl      = 30 * time.Second
	redisKey = "lock:order:1"
)

var ctx = context.Background()

func TestMain(m *testing.M) { testenv.Main(m) }
