// A correct solution that contacts the nodes one by one and stops at a quorum.

package exercise

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

const timeout = 100 * time.Millisecond

func Acquire(ctx context.Context, nodes []*redis.Client, key, token string,
	ttl time.Duration) (time.Time, bool) {
	deadline := time.Now().Add(ttl * 95 / 100)
	missing := len(nodes)/2 + 1
	for _, node := range nodes {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		if node.SetNX(ctx, key, token, ttl).Val() {
			missing--
		}
		cancel()
		if missing == 0 && time.Until(deadline) > 0 {
			return deadline, true
		}
	}
	Release(ctx, nodes, key, token)
	return deadline, false
}

var release = redis.NewScript(`
	if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end`)

func Release(ctx context.Context, nodes []*redis.Client, key, token string) {
	for _, node := range nodes {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		release.Run(ctx, node, []string{key}, token)
		cancel()
	}
}
