package fair

import "time"

// timerSlack allows for a timer that fires late.
const timerSlack = 5 * time.Millisecond

// An exitTime is when a waiter makes its last attempt from the queue. That attempt either acquires
// the lock or gives up the waiter's position, atomically.
//
// Leaving only after the wait has ended would take another round trip. In a rush, the first entry
// would then always belong to a waiter that has given up, and the lock would stay free.
type exitTime struct {
	endOfWait time.Time

	roundTrip time.Duration // the shorter of the last two samples
	latest    time.Duration
	samples   int
}

// newExitTime takes another waiter's latest round trip as its first sample, unless that is 0.
func newExitTime(endOfWait time.Time, roundTrip time.Duration) exitTime {
	e := exitTime{endOfWait: endOfWait}
	if roundTrip > 0 {
		e.addSample(roundTrip)
	}
	return e
}

// addSample records how long an attempt took. One slow attempt, as on a new connection, must not
// cost the waiter its position, so it takes two to raise the estimate.
func (e *exitTime) addSample(d time.Duration) {
	e.roundTrip = d
	if e.samples > 0 {
		e.roundTrip = min(e.latest, d)
	}
	e.latest = d
	e.samples++
}

// remaining returns how much longer the waiter can stay in the queue. It leaves time for two round
// trips: one attempt that is slower than expected, or two.
func (e *exitTime) remaining() time.Duration {
	return time.Until(e.endOfWait) - 2*e.roundTrip - timerSlack
}

// allowsStaying reports whether the next attempt should keep the waiter in the queue, or put it
// there. A queued waiter takes a second sample before it gives up its position.
func (e *exitTime) allowsStaying(isQueued bool) bool {
	return e.remaining() > 0 || (isQueued && e.samples == 1)
}
