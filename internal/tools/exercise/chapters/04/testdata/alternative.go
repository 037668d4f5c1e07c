// A correct solution with one select loop and a goroutine for each renewal.

package exercise

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

var renew = redis.NewScript(`
	if redis.call('get', KEYS[1]) == ARGV[1] then
		return redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2])
	end`)

func Renew(ctx context.Context, rdb *redis.Client, key, token string,
	ttl time.Duration) (bool, error) {
	err := renew.Run(ctx, rdb, []string{key}, token, ttl.Milliseconds()).Err()
	if errors.Is(err, redis.Nil) {
		return false, nil
	}
	return err == nil, err
}

func Watch(ctx context.Context, rdb *redis.Client, key, token string,
	start time.Time, ttl time.Duration) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	confirmed := make(chan time.Time)
	attempt := func(sent time.Time) {
		renewed, err := Renew(ctx, rdb, key, token, ttl)
		if err != nil {
			return
		}
		if !renewed {
			cancel()
			return
		}
		select {
		case confirmed <- sent:
		case <-ctx.Done():
		}
	}
	go func() {
		defer cancel()
		ticks := time.Tick(ttl / 5)
		for {
			select {
			case now := <-ticks:
				go attempt(now)
			case start = <-confirmed:
			case <-time.After(ttl*9/10 - time.Since(start)):
				return
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx
}
