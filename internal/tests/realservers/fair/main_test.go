// Package fair_test tests the fair lock's queue and pub/sub wake-ups on real servers.
package fair_test

import (
	"context"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"

	"example.com/redislock/internal/lockcore"
)

const (
	lockName   = "order:1"
	lockKey    = "lock:order:1"
	queueKey   = "queue:{lock:order:1}"
	entriesKey = "places:{lock:order:1}"
	ttl        = 30 * time.Second

	slack        = 2 * time.Second // for a busy machine
	waitTimeout  = 30 * time.Second
	pollInterval = 5 * time.Millisecond
)

// With default options, a waiter retries within maxBackoff, which renews its queue entry.
var (
	maxBackoff = lockcore.DefaultOptions().MaxBackoff
	entryTTL   = 6 * maxBackoff
)

var ctx = context.Background()

// The crash tests run this test binary again, as a worker process.
func TestMain(m *testing.M) {
	if addr := os.Getenv("FAIR_WORKER"); addr != "" {
		runWorker(addr, os.Getenv("FAIR_MAX_BACKOFF"))
		return
	}
	goleak.VerifyTestMain(m)
}
