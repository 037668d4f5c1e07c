package judge

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

// Chapter01 is a lock without tokens.
type Chapter01 struct {
	Acquire func(ctx context.Context, rdb *redis.Client, key string,
		ttl time.Duration) (bool, error)
	Release func(ctx context.Context, rdb *redis.Client, key string) error
}

func (s Chapter01) requirements() []requirement {
	l := lock{
		acquireFunc: func(ctx context.Context, h *hold) (bool, error) {
			return s.Acquire(ctx, h.client.rdb, h.key, h.ttl)
		},
		releaseFunc: func(ctx context.Context, h *hold) (bool, error) {
			return true, s.Release(ctx, h.client.rdb, h.key)
		},
	}
	return slices.Concat(l.acquireRequirements(), l.releaseRequirements())
}
