package lockcore

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
)

// A deadline has passed as soon as either clock says so. A retried release that finds another
// holder after a suspend of the machine therefore reports the loss.
func TestDeadlinePassesOnEitherClock(t *testing.T) {
	soon := time.Now().Add(time.Minute)
	afterSuspend := shiftWallClock(soon, -time.Hour)
	afterClockSetBack := shiftWallClock(time.Now().Add(-time.Minute), time.Hour)

	assert.True(t, InFuture(soon))
	assert.False(t, InFuture(afterSuspend))
	assert.False(t, InFuture(afterClockSetBack))
	assert.ErrorIs(t, ParseReleaseReply(replyOtherHolder, true, soon), ErrReleaseUnconfirmed)
	assert.ErrorIs(t, ParseReleaseReply(replyOtherHolder, true, afterSuspend), ErrStolen)
}

// shiftWallClock moves the wall clock reading of t by whole seconds and keeps its monotonic
// reading. Package time has no way to construct such a value.
func shiftWallClock(t time.Time, by time.Duration) time.Time {
	const secondsShift = 30 // position of the seconds in the first word of a time.Time
	*(*uint64)(unsafe.Pointer(&t)) += uint64(by/time.Second) << secondsShift
	return t
}

// staleDeadline is a hand-written detached context: it keeps a past deadline but is never done.
type staleDeadline struct{ context.Context }

func (staleDeadline) Deadline() (time.Time, bool) { return time.Unix(0, 0), true }

func TestNoReplyErrorDoesNotBlockOnStaleDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		err := NoReplyError(staleDeadline{context.Background()}, nil)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

// brokenStats is a wrapper or a mock whose PoolStats panics.
type brokenStats struct{ redis.UniversalClient }

func (brokenStats) Options() *redis.Options { return &redis.Options{} }

// A rollback looks at the pool on a goroutine where no caller can recover.
func TestPanicInPoolStatsIsContained(t *testing.T) {
	assert.False(t, poolExhausted(brokenStats{}))
	assert.Zero(t, countIdleConns(context.Background(), brokenStats{}))
}
