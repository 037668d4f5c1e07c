package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/redislock/internal/lockcore"
)

// Size returns the size of a majority of that many nodes. Any two majorities share a
// node, and a node holds one token at a time, so two clients cannot both have one.
func Size(nodes int) int {
	return nodes/2 + 1
}

// outcome is the state of a vote.
type outcome int

const (
	undecided outcome = iota
	quorumReached
	quorumImpossible
)

// errPending is the result of a node that has not reported yet.
var errPending = errors.New("no reply yet")

// A tally holds each node's result of one operation: nil for success, an error, or errPending.
type tally []error

func newTally(nodes int) tally {
	return slices.Repeat(tally{errPending}, nodes)
}

// outcome reports whether that many votes are a quorum, cannot become one, or still can.
func (t tally) outcome(votes int) outcome {
	switch needed := Size(len(t)); {
	case votes >= needed:
		return quorumReached
	case votes+t.count(errPending) < needed:
		return quorumImpossible
	default:
		return undecided
	}
}

func (t tally) isQuorum(votes int) bool {
	return t.outcome(votes) == quorumReached
}

// decided reports whether the operation has succeeded or failed. A release that can no longer
// succeed stays open for as long as it may still end as unconfirmed.
func (t tally) decided() bool {
	return t.outcome(t.succeeded()) != undecided && t.outcome(t.released()) != undecided
}

// availabilityKnown reports whether a quorum has replied to an acquire, or no longer can. Until
// then, a failure could be either contention or an outage.
func (t tally) availabilityKnown() bool {
	return t.outcome(t.replied()) != undecided
}

func (t tally) succeeded() int {
	return t.count(nil)
}

// replied returns the number of nodes that have granted an acquire or reported the lock as busy.
func (t tally) replied() int {
	return t.succeeded() + t.count(lockcore.ErrNotAcquired)
}

// released returns the number of nodes that have confirmed a release or may have executed it.
func (t tally) released() int {
	return t.succeeded() + t.count(lockcore.ErrReleaseUnconfirmed)
}

// count returns the number of results that match target.
func (t tally) count(target error) int {
	n := 0
	for _, err := range t {
		if errors.Is(err, target) {
			n++
		}
	}
	return n
}

// acquireResult returns the overall result of an acquire. A failure counts as contention only if a
// quorum has replied: during an outage, a busy node may hold just another client's failed attempt.
func (t tally) acquireResult() error {
	if t.isQuorum(t.succeeded()) {
		return nil
	}
	if !t.isQuorum(t.replied()) {
		return t.nodeErrors()
	}
	return fmt.Errorf("%w: %w", lockcore.HeldError{Remaining: t.timeUntilFree()}, t.nodeErrors())
}

// timeUntilFree returns how long it takes until the key has expired on a quorum of the nodes, or 0
// if that is unknown.
func (t tally) timeUntilFree() time.Duration {
	var waits []time.Duration
	for _, err := range t {
		if remaining := lockcore.RemainingTTL(err); err == nil || remaining > 0 {
			waits = append(waits, remaining)
		}
	}
	needed := Size(len(t))
	if len(waits) < needed {
		return 0
	}
	slices.Sort(waits)
	return waits[needed-1]
}

// renewOrReleaseResult returns the overall result of either operation. The lock counts as lost only
// if the nodes that may still have the key cannot form a quorum.
func (t tally) renewOrReleaseResult() error {
	switch {
	case t.isQuorum(t.succeeded()):
		return nil
	case t.isQuorum(t.released()):
		return lockcore.ErrReleaseUnconfirmed
	case len(t)-t.count(lockcore.ErrNotHeld) < Size(len(t)):
		return t.lossError()
	default:
		return t.nodeErrors()
	}
}

// lossError returns ErrStolen or ErrExpired, whichever more nodes have reported.
func (t tally) lossError() error {
	if t.count(lockcore.ErrStolen) > t.count(lockcore.ErrExpired) {
		return lockcore.ErrStolen
	}
	return lockcore.ErrExpired
}

// nodeErrors combines the failures into one error. It does not wrap the sentinel errors, because
// callers would mistake one node's reply for the quorum's.
func (t tally) nodeErrors() error {
	var combined error
	for i, err := range t {
		switch {
		case err == nil, errors.Is(err, errPending):
			continue
		case errors.Is(err, lockcore.ErrNotAcquired):
			err = errors.New("busy")
		case lockcore.IsReleaseSettled(err):
			err = errors.New(err.Error())
		}
		combined = lockcore.JoinErrors(combined, fmt.Errorf("node %d: %w", i+1, err))
	}
	return combined
}
