package quorum

import (
	"context"
	"errors"
	"time"

	"example.com/redislock/internal/lockcore"
)

// A round is one operation in progress on all nodes.
type round struct {
	nodeLeases []*nodeLease
	results    chan nodeResult // receives exactly one result from each node
	done       []chan struct{} // by node; closed when that node has finished
	tally      tally
}

type nodeResult struct {
	node int
	err  error
}

// broadcast starts op on all nodes concurrently.
func (q *Lease) broadcast(op func(*nodeLease) error) *round {
	r := &round{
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
func (r *round) awaitGrant(ctx context.Context, split splitPolicy) tally {
	start := time.Now()
	r.collect(ctx, tally.availabilityKnown)
	if r.tally.decided() {
		return r.tally
	}
	ctx, cancel := lockcore.WithRequestTimeout(ctx, split.timeout(r, time.Since(start)))
	defer cancel()
	return r.awaitQuorum(ctx)
}

// collect adds results to the tally until enough reports true. If ctx is done first, the nodes
// that have not reported count as failed.
func (r *round) collect(ctx context.Context, enough func(tally) bool) {
	for !enough(r.tally) {
		select {
		case res := <-r.results:
			r.tally[res.node] = res.err
			if lockcore.IsPanic(res.err) {
				// Fail the round, so that the panic reaches the caller instead of being outvoted.
				r.failPending(func(*nodeLease) error { return res.err })
			}
		case <-ctx.Done():
			r.failPending(func(n *nodeLease) error {
				err := lockcore.NoReplyError(ctx, n.node.server.Client)
				return lockcore.MarkUnknownOutcome(lockcore.MarkRetryable(err))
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
