package main

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	saferelease "example.com/redislock/03-safe-release"
	watchdog "example.com/redislock/04-watchdog"
	"example.com/redislock/04-watchdog/fair"
	reentrant "example.com/redislock/05-reentrant"
	redlock "example.com/redislock/06-redlock"
	failover "example.com/redislock/07-failover-demo"
	"example.com/redislock/internal/redistest"
)

// handle is any chapter's *Lock.
type handle interface {
	Unlock(context.Context) error
}

// locker is any chapter's *Locker.
type locker[H handle] interface {
	TryLock(ctx context.Context, key string, ttl time.Duration) (H, error)
	Lock(ctx context.Context, key string, ttl time.Duration) (H, error)
}

func chapterLock[H handle](name string, l locker[H], ttl time.Duration) lock {
	return sharedLock(name, chapterClient(l, ttl), "eval")
}

func chapterClient[H handle](l locker[H], ttl time.Duration) client {
	return client{
		tryLock: func(ctx context.Context, key string) (releaseFunc, error) {
			held, err := l.TryLock(ctx, key, ttl)
			return held.Unlock, err
		},
		lock: func(ctx context.Context, key string) (releaseFunc, error) {
			held, err := l.Lock(ctx, key, ttl)
			return held.Unlock, err
		},
	}
}

func lock03(rdb redis.UniversalClient, opts ...saferelease.Option) lock {
	return chapterLock("03", saferelease.New(rdb, opts...), defaultTTL)
}

func lock03ShortBackoff(rdb redis.UniversalClient) lock {
	backoff := saferelease.WithBackoff(time.Millisecond, 20*time.Millisecond)
	return lock03(rdb, backoff).variant("short backoff")
}

func lock04(rdb redis.UniversalClient, ttl time.Duration) lock {
	return chapterLock("04", watchdog.New(rdb), ttl)
}

// fairLock gives each client its own Locker and pool, and therefore its own subscription.
func fairLock(t redistest.T, addr string) lock {
	newClient := func() client {
		return chapterClient(fair.New(loopback.connect(t, addr)), defaultTTL)
	}
	return lock{name: "fair", commands: []string{"eval"}, newClient: newClient}
}

func lock05(rdb redis.UniversalClient, ttl time.Duration) lock {
	return chapterLock("05", reentrant.New(rdb), ttl)
}

func lock06(t redistest.T, nodes []redis.UniversalClient, ttl time.Duration) lock {
	l, err := redlock.New(nodes, redlock.WithRequestTimeout(requestTimeout(len(nodes))))
	must(t, err)
	return chapterLock("06", l, ttl)
}

func lock07(t redistest.T, nodes []redis.UniversalClient) lock {
	l, err := failover.New(nodes, failover.WithRequestTimeout(requestTimeout(len(nodes))))
	must(t, err)
	return chapterLock("07", l, defaultTTL)
}
