package renewal

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore"
)

// simulatePause puts c into its state just after a long pause of the process: the deadline has
// passed, but the timer has not run.
func simulatePause(c *leaseContext) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.valid.Start = c.valid.Start.Add(-time.Hour)
}

func newValidity(sentAt time.Time, ttl time.Duration) lockcore.Validity {
	opts := DefaultOptions()
	return opts.NewValidity(sentAt, ttl)
}

func newTestContext(t *testing.T) *leaseContext {
	c := newLeaseContext(t.Context(), newValidity(time.Now(), time.Minute), lockcore.Unlimited)
	t.Cleanup(c.stop)
	return c
}

// After a pause, the holder's first look at its context reveals the loss.
func TestContextReportsLossAfterPause(t *testing.T) {
	checks := map[string]func(context.Context) bool{
		"Err": func(ctx context.Context) bool { return ctx.Err() != nil },
		"Cause": func(ctx context.Context) bool {
			return errors.Is(context.Cause(ctx), lockcore.ErrLockLost)
		},
		"Done": func(ctx context.Context) bool {
			select {
			case <-ctx.Done():
				return true
			default:
				return false
			}
		},
	}
	for name, cancelled := range checks {
		leaseCtx := newTestContext(t)
		simulatePause(leaseCtx)
		assert.True(t, cancelled(leaseCtx), "%s of the lock's context", name)
		assert.ErrorContains(t, leaseCtx.cause(), "paused")

		leaseCtx = newTestContext(t)
		workCtx, cancel := newWorkContext(t.Context(), leaseCtx)
		simulatePause(leaseCtx)
		assert.True(t, cancelled(workCtx), "%s of Do's context", name)
		cancel()
	}
}

func TestLateRenewalDoesNotReviveContext(t *testing.T) {
	c := newTestContext(t)
	simulatePause(c)
	require.Error(t, c.Err())
	expired := c.validity()

	c.setValidity(newValidity(time.Now(), time.Minute))
	assert.Error(t, c.Err())
	assert.Equal(t, expired, c.validity())
}

func TestTimerFollowsDeadline(t *testing.T) {
	for _, ttl := range []time.Duration{time.Second, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			c := newTestContext(t)
			valid := newValidity(time.Now(), ttl)
			c.setValidity(valid)
			<-c.Done()
			assert.Equal(t, valid.Deadline(), time.Now())
		})
	}
}

func TestStopAfterPauseStillReportsLoss(t *testing.T) {
	c := newTestContext(t)
	simulatePause(c)
	c.stop()
	assert.ErrorIs(t, c.cause(), lockcore.ErrLockLost)
}

// Printing the struct's fields by reflection would race with the watchdog.
func TestContextPrintsLikeStandardContext(t *testing.T) {
	c := newTestContext(t)
	assert.Equal(t, fmt.Sprint(c.Context), fmt.Sprint(c))
}
