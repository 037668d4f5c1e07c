package quorum

import (
	"errors"
	"slices"
	"time"

	"example.com/redislock/internal/lockcore"
)

// The limits of the wait for the remaining nodes after a split vote; see splitPolicy.
const (
	minSplitTimeout     = 50 * time.Millisecond
	maxSplitTimeout     = 500 * time.Millisecond
	backlogSplitTimeout = 3 * maxSplitTimeout // an abandoned acquire, its release, and this acquire
)

// recentKeyAge is the age up to which a busy node's key is taken for a competing attempt's.
const recentKeyAge = 500 * time.Millisecond

// A splitPolicy decides how long an attempt waits for the remaining nodes after a split vote, in
// which some nodes have granted the lock and others have another client's key. The choice never
// affects safety: an attempt that stops waiting fails and rolls back.
//
// If the other key is a leftover, the attempt should wait, because it needs the remaining votes.
// If the key belongs to a competing attempt, waiting blocks both, and a retry is quicker. The
// policy guesses from the key's age. A wrong guess can cost the call about a second, and so make it
// miss its deadline.
type splitPolicy struct {
	canRetry bool
	ttl      time.Duration // the call's own; a key's age is this minus its remaining TTL
}

// onlyAttempt is the policy of a call that cannot retry.
var onlyAttempt = splitPolicy{}

// newSplitPolicy returns a call's policy. The call can retry if it has time for a recent key to
// turn out to be a leftover, and to outvote it.
func newSplitPolicy(call *lockcore.Call) splitPolicy {
	wait := call.EndOfWait.Sub(call.Began)
	return splitPolicy{canRetry: wait > recentKeyAge+backlogSplitTimeout, ttl: call.TTL}
}

// timeout returns how long to wait for the round's pending nodes, given how long the quorum took.
// The request timeout can end the wait sooner.
func (p splitPolicy) timeout(r *round, quorumLatency time.Duration) time.Duration {
	var wait time.Duration
	for i, n := range r.nodeLeases {
		if !errors.Is(r.tally[i], errPending) {
			continue
		}
		limit := maxSplitTimeout
		if p.canRetry && len(n.earlierReleases) > 0 {
			limit = backlogSplitTimeout // This acquire is queued behind an earlier release.
		}
		wait = max(wait, limit-n.node.silence()) // A node that has long been silent may be down.
	}
	if p.canRetry && slices.ContainsFunc(r.tally, p.isRecentKey) {
		wait = min(wait, 2*quorumLatency) // Probably a competing attempt, so retry soon.
	}
	return max(wait, minSplitTimeout)
}

// isRecentKey reports whether a node's result shows a key that seems to have been set just now.
func (p splitPolicy) isRecentKey(result error) bool {
	remaining := lockcore.RemainingTTL(result)
	return remaining > 0 && (p.ttl-remaining).Abs() < recentKeyAge
}
