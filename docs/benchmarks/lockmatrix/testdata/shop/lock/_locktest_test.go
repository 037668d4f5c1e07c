package lock

import (
	"context"
	"errors"
	"testing"

	"example.com/redislock/docs/locktest"
)

func TestMyLock(t *testing.T) {
	locktest.Test(t, locktest.Adapter{
		New: func(env locktest.Env) locktest.TryLock {
			return func(ctx context.Context) (locktest.Lock, error) {
				mutex := NewMutex(env.Redis, env.Name)
				ok, err := mutex.TryLock(ctx, env.TTL)
				if err != nil {
					return locktest.Lock{}, err
				}
				if !ok {
					return locktest.Lock{}, errors.New("busy")
				}
				return locktest.Lock{Unlock: mutex.Unlock}, nil
			}
		},
	})
}
