package main

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	saferelease "example.com/redislock/03-safe-release"
	watchdog "example.com/redislock/04-watchdog"
	redlock "example.com/redislock/06-redlock"
)

// chapterDo is the Do function of a chapter's lock.go. C is one go-redis client, or one per node.
type chapterDo[C any] func(ctx context.Context, conn C, name string, ttl time.Duration,
	work func(context.Context) error) error

// smallLock adapts a chapter's lock.go to the benchmarks. It calls Do rather than Acquire and
// Release, so that a cycle pays for the token and the watchdog, as it does in an application.
func smallLock[C any](chapter string, do chapterDo[C], conn C) implementation {
	run := func(ctx context.Context, key string, work func(context.Context) error) error {
		return do(ctx, conn, key, defaultTTL, work)
	}
	return lockWithOneClient(chapter+" lock.go", lockClient{tryDo: run, do: run}, evalOnly)
}

func small03(rdb redis.UniversalClient) implementation {
	return smallLock("03", saferelease.Do, rdb)
}

func small04(rdb redis.UniversalClient) implementation {
	return smallLock("04", watchdog.Do, rdb)
}

func small06(nodes []redis.UniversalClient) implementation {
	return smallLock("06", redlock.Do, nodes)
}
