package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// This file has the inject function of each fault case.

const (
	shortTTL        = 3 * time.Second // for the cases that wait for a lease to be lost
	shortDeadline   = 200 * time.Millisecond
	callTimeout     = 5 * time.Second
	cleanupGrace    = 4 * time.Second // how long a lock may take to delete its key
	loadingTime     = 500 * time.Millisecond
	idleConnections = 25
)

func loseAcquireReply(ctx context.Context, env *faultEnv) (string, error) {
	if err := env.loadScripts(ctx); err != nil {
		return "", err
	}
	env.proxy.LoseReply(mentionsFaultKey, 1)
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if _, err := env.acquire(ctx, defaultTTL); err != nil {
		return "error" + env.leftoverSuffix(env.nodes), nil
	}
	return "acquired", nil
}

func acquireFromHungNode(ctx context.Context, env *faultEnv) (string, error) {
	env.nodes.hang()
	outcome := env.timeAcquire(ctx)
	env.nodes.resume()
	return outcome + env.leftoverSuffix(env.nodes), nil
}

func acquireFromHungMajority(ctx context.Context, env *faultEnv) (string, error) {
	majority, minority := env.nodes[:3], env.nodes[3:]
	majority.hang()
	defer majority.resume()
	outcome := env.timeAcquire(ctx)
	return outcome + env.leftoverSuffix(minority), nil
}

func releaseWithCancelledContext(ctx context.Context, env *faultEnv) (string, error) {
	held, err := env.acquire(ctx, defaultTTL)
	if err != nil {
		return "", err
	}
	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	return env.describeRelease(cancelled, held), nil
}

func loseReleaseReply(ctx context.Context, env *faultEnv) (string, error) {
	if err := env.loadScripts(ctx); err != nil {
		return "", err
	}
	held, err := env.acquire(ctx, defaultTTL)
	if err != nil {
		return "", err
	}
	env.proxy.LoseReply(mentionsFaultKey, 1)
	return env.describeRelease(ctx, held), nil
}

func releaseExpiredAndStolen(ctx context.Context, env *faultEnv) (string, error) {
	admin := env.nodes[0].admin
	expire := func(key string) error { return admin.Del(ctx, key).Err() }
	steal := func(key string) error { return admin.Set(ctx, key, "other", redis.KeepTTL).Err() }

	// releaseAfter acquires the lock, tampers with its keys, and returns the release's error.
	releaseAfter := func(tamper func(key string) error) (releaseErr, setupErr error) {
		held, err := env.acquire(ctx, defaultTTL)
		if err != nil {
			return nil, err
		}
		for _, key := range env.nodes.lockKeys(env.t) {
			if err := tamper(key); err != nil {
				return nil, err
			}
		}
		return held.release(ctx), nil
	}

	expiredErr, err := releaseAfter(expire)
	if err != nil {
		return "", err
	}
	stolenErr, err := releaseAfter(steal)
	if err != nil {
		return "", err
	}
	switch {
	case expiredErr == nil && stolenErr == nil:
		return "no error", nil
	case fmt.Sprint(expiredErr) == fmt.Sprint(stolenErr):
		return "same error", nil
	default:
		return "distinct errors", nil
	}
}

func deleteWhileHeld(ctx context.Context, env *faultEnv) (string, error) {
	held, err := env.acquire(ctx, shortTTL)
	if err != nil {
		return "", err
	}
	if err := env.nodes[0].admin.FlushAll(ctx).Err(); err != nil {
		return "", err
	}
	deletedAt := time.Now()
	if !held.awaitLoss() {
		return "never", nil
	}
	return fmt.Sprintf("after %.1f s", time.Since(deletedAt).Seconds()), nil
}

func hangWhileHeld(ctx context.Context, env *faultEnv) (string, error) {
	held, err := env.acquire(ctx, shortTTL)
	if err != nil {
		return "", err
	}
	keys := env.nodes.lockKeys(env.t)
	if len(keys) != 1 {
		return "", fmt.Errorf("expected one lock key, found %q", keys)
	}
	remaining, err := env.nodes[0].admin.PTTL(ctx, keys[0]).Result()
	if err != nil {
		return "", err
	}
	expiry := time.Now().Add(remaining)

	env.nodes.hang()
	defer env.nodes.resume()
	if !held.awaitLoss() {
		return "never", nil
	}
	if margin := time.Until(expiry); margin > 0 {
		return fmt.Sprintf("%.2f s before", margin.Seconds()), nil
	}
	return fmt.Sprintf("%.1f s after", time.Since(expiry).Seconds()), nil
}

// replyLoading imitates a restarting server, once during an acquire and once during a release.
func replyLoading(ctx context.Context, env *faultEnv) (string, error) {
	startLoading := func() {
		env.proxy.FailCommands("LOADING Redis is loading the dataset in memory")
		time.AfterFunc(loadingTime, env.proxy.Recover)
	}
	startLoading()
	acquireCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	outcome := "acquired"
	held, err := env.acquire(acquireCtx, defaultTTL)
	if err != nil {
		outcome = "error"
		time.Sleep(2 * loadingTime)
		held, err = env.acquire(ctx, defaultTTL)
		if err != nil {
			return "", err
		}
	}
	startLoading()
	return outcome + "; " + env.describeRelease(ctx, held), nil
}

// releaseAfterFailover releases while the pooled connections still lead to the demoted primary.
func releaseAfterFailover(ctx context.Context, env *faultEnv) (string, error) {
	held, err := env.acquire(ctx, defaultTTL)
	if err != nil {
		return "", err
	}
	env.fillPool(ctx)
	primary := env.nodes[0]
	host, port, _ := strings.Cut(primary.Addr(), ":")
	if err := env.standby.admin.Do(ctx, "REPLICAOF", host, port).Err(); err != nil {
		return "", err
	}
	primary.FailOverTo(env.standby.Server)
	env.proxy.Move(env.standby.Addr())
	env.nodes = servers{env.standby}
	return env.describeRelease(ctx, held), nil
}

func releaseOverDeadConnections(ctx context.Context, env *faultEnv) (string, error) {
	held, err := env.acquire(ctx, defaultTTL)
	if err != nil {
		return "", err
	}
	env.fillPool(ctx)
	env.proxy.Partition()
	env.proxy.Heal()
	return env.describeRelease(ctx, held), nil
}

func mentionsFaultKey(args []string) bool {
	return slices.ContainsFunc(args, func(s string) bool { return strings.Contains(s, faultKey) })
}
