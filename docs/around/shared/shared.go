// Package shared uses double-checked locking so that one server computes a value and the others
// reuse it. The examples are a cache entry and an OAuth access token.
package shared

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	watchdog "example.com/redislock/04-watchdog/production"
)

// loadOrCompute returns the value from load. On a miss (an empty string), one caller runs compute,
// which stores the value, while the others wait for the lock.
func loadOrCompute(
	ctx context.Context, locker *watchdog.Locker, name string,
	load, compute func(context.Context) (string, error),
) (string, error) {
	value, err := load(ctx)
	if value != "" || err != nil {
		return value, err
	}
	err = locker.Do(ctx, name, 30*time.Second, func(ctx context.Context) (err error) {
		value, err = load(ctx) // the previous holder may have stored it
		if value != "" || err != nil {
			return err
		}
		value, err = compute(ctx)
		return err
	})
	if value == "" {
		return "", err
	}
	return value, nil // usable even if caching it or releasing the lock failed
}

// Cached returns the value of key. On a miss, one caller runs fill and caches the result for ttl.
func Cached(
	ctx context.Context, rdb redis.UniversalClient, locker *watchdog.Locker,
	key string, ttl time.Duration, fill func(context.Context) (string, error),
) (string, error) {
	fillAndStore := func(ctx context.Context) (string, error) {
		value, err := fill(ctx)
		if err != nil {
			return "", err
		}
		return value, rdb.Set(ctx, key, value, ttl).Err()
	}
	return loadOrCompute(ctx, locker, key, loader(rdb, key), fillAndStore)
}

// Tokens is the result of redeeming a single-use refresh token.
type Tokens struct {
	Access, Refresh string
	Lasts           time.Duration // lifetime of the access token
}

// AccessToken returns the account's access token, calling refresh if it has expired. Cancelling ctx
// does not interrupt refresh, which runs until the deadline of ctx, or for a minute if it has none.
//
// If refresh times out or the new tokens cannot be stored, the refresh token may be spent, and the
// user has to log in again.
func AccessToken(
	ctx context.Context, rdb redis.UniversalClient, locker *watchdog.Locker,
	account string, refresh func(ctx context.Context, token string) (Tokens, error),
) (string, error) {
	// The hash tag puts both keys in one cluster slot.
	accessKey := "{" + account + "}:access"
	refreshKey := "{" + account + "}:refresh"

	refreshAndStore := func(ctx context.Context) (string, error) {
		token, err := rdb.Get(ctx, refreshKey).Result()
		if err != nil {
			return "", err
		}
		if ctx.Err() != nil {
			return "", context.Cause(ctx) // After a loss, another holder may have spent the token.
		}
		// From here on, ignore a cancellation: the provider spends the token even if we hang up.
		refreshCtx, cancel := withDeadlineOnly(ctx)
		defer cancel()
		tokens, err := refresh(refreshCtx, token)
		if err != nil {
			return "", err
		}
		// The old token is spent, so store the new one even if the caller has given up.
		ctx = context.WithoutCancel(ctx)
		_, err = rdb.TxPipelined(ctx, func(pipe redis.Pipeliner) error {
			pipe.Set(ctx, refreshKey, tokens.Refresh, 0)
			pipe.Set(ctx, accessKey, tokens.Access, tokens.Lasts*9/10) // leave time to use it
			return nil
		})
		if err != nil {
			return "", err
		}
		return tokens.Access, nil
	}
	return loadOrCompute(ctx, locker, account, loader(rdb, accessKey), refreshAndStore)
}

// withDeadlineOnly returns a context that ignores the cancellation of ctx, but keeps its deadline.
// If ctx has none, it times out after a minute.
func withDeadlineOnly(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(time.Minute)
	}
	return context.WithDeadline(context.WithoutCancel(ctx), deadline)
}

// loader returns a function that reads key, and returns an empty string if it is missing.
func loader(rdb redis.UniversalClient, key string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		value, err := rdb.Get(ctx, key).Result()
		if errors.Is(err, redis.Nil) {
			return "", nil
		}
		return value, err
	}
}
