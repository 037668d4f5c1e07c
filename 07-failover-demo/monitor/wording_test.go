package monitor_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// The test repeats the texts, so that it also fails if they change in the core and in outcomes.go
// together: users can update a lock and keep their monitor.
func TestLocksKeepTheWordingThatMonitorsMatch(t *testing.T) {
	const why = "keep this wording: copies of the monitor recognise the error by it"
	assert.ErrorContains(t, watchdog.ErrReleaseUnconfirmed, "release unconfirmed", why)

	timeline.Run(t, func(w *sim.World) {
		a := newFixture(w).watchdogClient("A", watchdog.WithMaxHold(time.Minute))
		a.lock()
		w.AdvanceTo(2 * time.Minute)
		cause := context.Cause(a.held.Handle().Context())
		assert.ErrorContains(t, cause, "longest time allowed", why)
	})
}
