package failover

import (
	"context"
	"errors"
	"time"
)

// The usual bounds of the wait for the remaining nodes after a split vote.
const (
	minSplitTimeout = 50 * time.Millisecond
	maxSplitTimeout = 500 * time.Millisecond
)

// backlogSplitTimeout replaces maxSplitTimeout for a node that must first finish an abandoned
// attempt's acquire and release.
const backlogSplitTimeout = 3 * maxSplitTimeout

// hasTimeToRetry reports whether a wait that ends at limit, or with ctx, leaves time for a recent
// key to turn out to be a leftover, and for another split vote.
func hasTimeToRetry(ctx context.Context, limit time.Time) bool {
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(limit) {
		limit = deadline
	}
	return time.Until(limit) > maxSplitTimeout+backlogSplitTimeout
}

// A round is one operation in progress on all nodes.
type round struct {
	start      time.Time
	nodeLeases []*nodeLease
	results    chan nodeResult // receives exactly one result from each node
	done       []chan struct{} // by node; closed when that node has finished
	tally      tally

	// Only for an acquire.
	ttl      time.Duration
	canRetry bool // the call began with time for further attempts
}

type nodeResult struct {
	node int
	err  error
}

// broadcast starts op on all nodes concurrently.
func (q *quorumLease) broadcast(op func(*nodeLease) error) *round {
	r := &round{
		start:      time.Now(),
		nodeLeases: q.nodeLeases,
		results:    make(chan nodeResult, len(q.nodeLeases)),
		done:       make([]chan struct{}, len(q.nodeLeases)),
		tally:      newTally(len(q.nodeLeases)),
	}
	for i, n := range q.nodeLeases {
		r.done[i] = n.enqueue(func() { r.results <- nodeResult{node: i, err: op(n)} })
	}
	return r
}

// awaitQuorum collects results until a quorum is reached or impossible, or ctx is done.
func (r *round) awaitQuorum(ctx context.Context) tally {
	r.collect(ctx, tally.decided)
	return r.tally
}

// awaitGrant is like awaitQuorum, but waits only briefly once the vote is split: a quorum has
// replied, but some of those nodes are busy. Otherwise competing clients would block each other's
// nodes while they wait for one that is down.
func (r *round) awaitGrant(ctx context.Context) tally {
	r.collect(ctx, tally.availabilityKnown)
	if r.tally.decided() {
		return r.tally
	}
	ctx, cancel := withRequestTimeout(ctx, r.splitTimeout())
	defer cancel()
	return r.awaitQuorum(ctx)
}

// splitTimeout returns how long to wait for the pending nodes. A distant node gets time to reply,
// and one that has stopped replying in time gets little.
func (r *round) splitTimeout() time.Duration {
	timeout := minSplitTimeout
	for i, err := range r.tally {
		if errors.Is(err, errPending) {
			timeout = max(timeout, r.patienceWith(r.nodeLeases[i]))
		}
	}
	// If the vote is split with a competing attempt, a retry is quicker than waiting for a node
	// that is much slower than the quorum. An older key may be a leftover, which only that node can
	// outvote.
	if r.canRetry && r.tally.hasRecentKey(r.ttl) {
		quorumLatency := time.Since(r.start)
		return min(timeout, max(minSplitTimeout, 2*quorumLatency))
	}
	return timeout
}

// patienceWith returns how long a split vote may wait for one pending node.
func (r *round) patienceWith(n *nodeLease) time.Duration {
	if r.canRetry && len(n.earlierReleases) > 0 {
		return backlogSplitTimeout - n.node.silence()
	}
	return maxSplitTimeout - n.node.silence()
}

// collect adds results to the tally until enough reports true. If ctx is done first, the nodes
// that have not reported count as failed.
func (r *round) collect(ctx context.Context, enough func(tally) bool) {
	for !enough(r.tally) {
		select {
		case res := <-r.results:
			r.tally[res.node] = res.err
			if isPanic(res.err) {
				// Fail the round, so that the panic reaches the caller instead of being outvoted.
				r.failPending(func(*nodeLease) error { return res.err })
			}
		case <-ctx.Done():
			r.failPending(func(n *nodeLease) error {
				return unknownOutcomeError{retryableError{noReplyError(ctx, n.node.rdb)}}
			})
		}
	}
}

// failPending decides the round by recording an error for every node that has not reported.
func (r *round) failPending(reason func(*nodeLease) error) {
	for i, err := range r.tally {
		if errors.Is(err, errPending) {
			r.tally[i] = reason(r.nodeLeases[i])
		}
	}
}
