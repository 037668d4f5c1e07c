// Package debate reproduces the arguments in docs/debate.md with a minimal Redlock and two stores
// that reject stale writes. It is not for production: it contacts the nodes sequentially and never
// releases.
package debate

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	ttl   = 30 * time.Second
	drift = ttl/100 + 2*time.Millisecond
)

// acquire returns the lock's remaining validity, or zero if it was not acquired.
func acquire(ctx context.Context, nodes []redis.UniversalClient, key, token string) time.Duration {
	start := time.Now()
	votes := 0
	for _, rdb := range nodes {
		if rdb.Do(ctx, "SET", key, token, "NX", "PX", ttl.Milliseconds()).Err() == nil {
			votes++
		}
	}
	if votes < len(nodes)/2+1 {
		return 0
	}
	return max(0, ttl-time.Since(start)-drift)
}
