package fair

import (
	"context"
	"time"
)

// timerSlack allows for a timer that fires late.
const timerSlack = 5 * time.Millisecond

// An exitTime is when a waiter makes its last attempt from the queue. That attempt either acquires
// the lock or gives up the waiter's position, atomically.
//
// Leaving only after the wait has ended would take another round trip. In a rush, the first entry
// would then always belong to a waiter that has given up, and the lock would stay free.
type exitTime struct {
	endOfWait time.Time
	roundTrip time.Duration // of the latest attempt that found the lock busy
}

func newExitTime(ctx context.Context, limit time.Time, roundTrip time.Duration) exitTime {
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(limit) {
		limit = deadline
	}
	return exitTime{endOfWait: limit, roundTrip: roundTrip}
}

// remaining returns how much longer the waiter can stay in the queue. It leaves time for the reply
// to the last attempt, even if that takes twice as long as the previous one.
func (e exitTime) remaining() time.Duration {
	return time.Until(e.endOfWait) - 2*e.roundTrip - timerSlack
}
