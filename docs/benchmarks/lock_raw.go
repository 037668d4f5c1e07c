package main

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"
)

var compareAndDelete = redis.NewScript(
	`if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0`)

// rawLock is the baseline: the two commands that every lock needs, and nothing else. It cannot
// wait, so it is never used under contention. run is callDirectly or callInGoroutine.
func rawLock(rdb redis.UniversalClient, run func(func() error) error) implementation {
	const token = "0123456789abcdef0123456789abcdef"
	acquire := func(ctx context.Context, key string) (releaseFunc, error) {
		err := run(func() error {
			ok, err := rdb.SetNX(ctx, key, token, defaultTTL).Result()
			if err == nil && !ok {
				return errors.New("raw lock is busy")
			}
			return err
		})
		release := func(ctx context.Context) error {
			return run(func() error {
				return compareAndDelete.Run(ctx, rdb, []string{key}, token).Err()
			})
		}
		return release, err
	}
	commands := []string{"set", "evalsha", "eval"}
	return lockWithOneClient("raw", acquirer{tryLock: acquire, lock: acquire}.client(), commands)
}

func callDirectly(request func() error) error { return request() }

// callInGoroutine measures the handoff to a goroutine, which the production locks pay so that a
// call can be cancelled while go-redis is blocked.
func callInGoroutine(request func() error) error {
	done := make(chan error, 1)
	go func() { done <- request() }()
	return <-done
}
