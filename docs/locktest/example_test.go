package locktest_test

import (
	"context"
	"testing"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/docs/locktest"
)

func TestMyLock(t *testing.T) {
	locktest.Test(t, locktest.Adapter{
		Renews:      true,
		ReportsLoss: true,
		New: func(env locktest.Env) locktest.TryLock {
			locker := watchdog.New(env.Redis)
			return func(ctx context.Context) (locktest.Lock, error) {
				lock, err := locker.TryLock(ctx, env.Name, env.TTL)
				if err != nil {
					return locktest.Lock{}, err
				}
				return locktest.Lock{Unlock: lock.Unlock, Lost: lock.Context().Done()}, nil
			}
		},
	})
}
