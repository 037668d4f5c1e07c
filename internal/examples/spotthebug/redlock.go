package spotthebug

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// acquireQuorum acquires the lock on a majority of the nodes. It tolerates nodes that are down.
func acquireQuorum(ctx context.Context, nodes []*redis.Client, key, token string) bool {
	var acquired, reached int
	for _, rdb := range nodes {
		ok, err := setNX(ctx, rdb, key, token)
		if err != nil {
			continue
		}
		reached++
		if ok {
			acquired++
		}
	}
	return acquired >= reached/2+1
}

// acquireQuorumFixed requires a majority of all nodes, reachable or not.
func acquireQuorumFixed(ctx context.Context, nodes []*redis.Client, key, token string) bool {
	return acquireAll(ctx, nodes, key, token) >= len(nodes)/2+1
}

// acquireAll tries every node and returns how many it acquired.
func acquireAll(ctx context.Context, nodes []*redis.Client, key, token string) int {
	acquired := 0
	for _, rdb := range nodes {
		if ok, err := setNX(ctx, rdb, key, token); ok && err == nil {
			acquired++
		}
	}
	return acquired
}

// validFor acquires the lock and returns its validity, or 0 if there is no quorum.
func validFor(ctx context.Context, nodes []*redis.Client, key, token string,
	wall func() time.Time) time.Duration {
	start := wall().UnixMilli()
	acquired := acquireAll(ctx, nodes, key, token)
	elapsed := time.Duration(wall().UnixMilli()-start) * time.Millisecond
	if acquired < len(nodes)/2+1 {
		return 0
	}
	return max(0, ttl-elapsed-drift)
}

// drift is the margin for clock drift during one TTL.
const drift = ttl/100 + 2*time.Millisecond

// validForFixed measures the elapsed time on the monotonic clock.
func validForFixed(ctx context.Context, nodes []*redis.Client, key, token string) time.Duration {
	start := time.Now()
	acquired := acquireAll(ctx, nodes, key, token)
	if acquired < len(nodes)/2+1 {
		return 0
	}
	return max(0, ttl-time.Since(start)-drift)
}

// acquireInTime reports whether it acquired a quorum before the keys could expire.
func acquireInTime(ctx context.Context, nodes []*redis.Client, key, token string) bool {
	start := time.Now()
	acquired := acquireAll(ctx, nodes, key, token)
	return acquired >= len(nodes)/2+1 && time.Since(start) < ttl-drift
}

// validity returns the remaining lease time, allowing for clock drift.
func validity(elapsed time.Duration) time.Duration {
	return ttl - elapsed + drift
}

// validityFixed subtracts the margin.
func validityFixed(elapsed time.Duration) time.Duration {
	return ttl - elapsed - drift
}

// acquireOnNodes acquires the lock on a majority. Each client has a two-second timeout.
func acquireOnNodes(ctx context.Context, nodes []*redis.Client, key, token string) bool {
	acquired := 0
	for _, rdb := range nodes {
		if ok, _ := setNX(ctx, rdb, key, token); ok {
			acquired++
		}
	}
	return acquired >= len(nodes)/2+1
}

// acquireOnNodesFixed sends to all nodes in parallel and returns once the outcome is certain.
// The clients need ContextTimeoutEnabled for the timeout to apply.
func acquireOnNodesFixed(ctx context.Context, nodes []*redis.Client, key, token string) bool {
	results := make(chan bool, len(nodes))
	for _, rdb := range nodes {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, 50*time.Millisecond)
			defer cancel()
			ok, err := setNX(ctx, rdb, key, token)
			results <- ok && err == nil
		}()
	}
	quorum := len(nodes)/2 + 1
	var acquired, failed int
	for acquired < quorum && failed <= len(nodes)-quorum {
		if <-results {
			acquired++
		} else {
			failed++
		}
	}
	return acquired >= quorum
}

// acquireOrRollBack acquires the lock on a majority, or leaves no key behind.
func acquireOrRollBack(ctx context.Context, nodes []*redis.Client, key, token string) bool {
	if acquireAll(ctx, nodes, key, token) >= len(nodes)/2+1 {
		return true
	}
	for _, rdb := range nodes {
		_ = release(ctx, rdb, key, token)
	}
	return false
}

// acquireOrRollBackFixed cleans up even if ctx is cancelled.
func acquireOrRollBackFixed(ctx context.Context, nodes []*redis.Client, key, token string) bool {
	if acquireAll(ctx, nodes, key, token) >= len(nodes)/2+1 {
		return true
	}
	for _, rdb := range nodes {
		rollBack(ctx, rdb, key, token)
	}
	return false
}
