package judge

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// Chapter02 is a lock that identifies its holder by a token.
type Chapter02 struct {
	Acquire func(ctx context.Context, rdb *redis.Client, key string,
		ttl time.Duration) (string, bool, error)
	Release func(ctx context.Context, rdb *redis.Client, key, token string) (bool, error)
}

func (s Chapter02) requirements() []requirement { return s.lock().tokenRequirements() }

func (s Chapter02) lock() lock {
	return lock{
		acquireFunc: func(ctx context.Context, h *hold) (acquired bool, err error) {
			h.token, acquired, err = s.Acquire(ctx, h.client.rdb, h.key, h.ttl)
			return acquired, err
		},
		releaseFunc: func(ctx context.Context, h *hold) (bool, error) {
			return s.Release(ctx, h.client.rdb, h.key, h.token)
		},
	}
}
