package realservers_test

import (
	"context"
	"testing"
	"time"

	"go.uber.org/goleak"
)

const (
	ttl          = 30 * time.Second
	lockKey      = "lock:order:1"
	waitTimeout  = 20 * time.Second // shorter than ttl, so that expiry cannot satisfy a wait
	pollInterval = 10 * time.Millisecond

	// requestTimeout replaces the locks' default, which a stall of the machine can exceed.
	requestTimeout = ttl / 3

	// gracePeriod is how long a call may outlive its context.
	gracePeriod = 100 * time.Millisecond
	// slack allows for a busy machine. A call that ignores its context takes a second or more.
	// The exact bounds are tested in virtual time.
	slack = 800 * time.Millisecond
)

var ctx = context.Background()

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
