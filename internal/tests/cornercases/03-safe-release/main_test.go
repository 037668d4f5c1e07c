// Package saferelease_test model-checks lock 03 and tests its corner cases in the simulator:
// expiry, concurrent releases and rollback.
package saferelease_test

import (
	"context"
	"testing"
	"time"

	"example.com/redislock/internal/harness/testenv"
)

const ttl = 30 * time.Second

// always is a fault count that no retries exhaust.
const always = 1000

var ctx = context.Background()

func TestMain(m *testing.M) { testenv.Main(m) }
