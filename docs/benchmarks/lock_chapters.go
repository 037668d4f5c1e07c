package main

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	saferelease "example.com/redislock/03-safe-release/production"
	"example.com/redislock/04-watchdog/fair"
	watchdog "example.com/redislock/04-watchdog/production"
	reentrant "example.com/redislock/05-reentrant/production"
	redlock "example.com/redislock/06-redlock/production"
	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/redistest"
)

// handle is any production package's *Lock.
type handle interface {
	Unlock(context.Context) error
}

// locker is any production package's *Locker.
type locker[H handle] interface {
	TryLock(ctx context.Context, key string, ttl time.Duration) (H, error)
	Lock(ctx context.Context, key string, ttl time.Duration) (H, error)
}

// evalOnly lists the commands that the chapters' locks send.
var evalOnly = []string{"eval"}

// chapterLock adapts a production Locker to the benchmarks. All workers share it.
func chapterLock[H handle](name string, l locker[H], ttl time.Duration) implementation {
	return lockWithOneClient(name, chapterClient(l, ttl), evalOnly)
}

func chapterClient[H handle](l locker[H], ttl time.Duration) lockClient {
	return acquirer{
		tryLock: func(ctx context.Context, key string) (releaseFunc, error) {
			held, err := l.TryLock(ctx, key, ttl)
			if err != nil {
				return nil, err
			}
			return held.Unlock, nil
		},
		lock: func(ctx context.Context, key string) (releaseFunc, error) {
			held, err := l.Lock(ctx, key, ttl)
			if err != nil {
				return nil, err
			}
			return held.Unlock, nil
		},
	}.client()
}

func lock03(rdb redis.UniversalClient, opts ...saferelease.Option) implementation {
	return chapterLock("03 production", saferelease.New(rdb, opts...), defaultTTL)
}

func lock03ShortBackoff(rdb redis.UniversalClient) implementation {
	backoff := saferelease.WithBackoff(time.Millisecond, 20*time.Millisecond)
	return lock03(rdb, backoff).variant("short backoff")
}

func lock04(rdb redis.UniversalClient, ttl time.Duration) implementation {
	return chapterLock("04 production", watchdog.New(rdb), ttl)
}

// fairLock gives each client its own Locker and pool, and therefore its own subscription.
func fairLock(t redistest.T, addr string) implementation {
	newClient := func() lockClient {
		return chapterClient(fair.New(loopback.connect(t, addr)), defaultTTL)
	}
	return implementation{name: "fair", countedCommands: evalOnly, newClient: newClient}
}

func lock05(rdb redis.UniversalClient, ttl time.Duration) implementation {
	return chapterLock("05 production", reentrant.New(rdb), ttl)
}

func lock06(t redistest.T, nodes []redis.UniversalClient, ttl time.Duration) implementation {
	l, err := redlock.New(nodes, redlock.WithRequestTimeout(requestTimeout(len(nodes))))
	must(t, err)
	return chapterLock("06 production", l, ttl)
}

func lock07(t redistest.T, nodes []redis.UniversalClient) implementation {
	l, err := failover.New(nodes, failover.WithRequestTimeout(requestTimeout(len(nodes))))
	must(t, err)
	return chapterLock("07 production", l, defaultTTL)
}
