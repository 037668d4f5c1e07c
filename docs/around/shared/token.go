package shared

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	watchdog "example.com/redislock/04-watchdog/production"
)

// Tokens is the result of redeeming a refresh token.
type Tokens struct {
	Access  string
	Refresh string        // empty if the old refresh token stays valid
	Lasts   time.Duration // the access token's lifetime; if 0, the token is not cached
}

// AccessToken returns the account's access token, calling refresh if it has expired. Cancelling ctx
// does not interrupt refresh, which runs until the deadline of ctx, or for a minute if it has none.
//
// If refresh times out or the new tokens cannot be stored, the refresh token may be spent, and the
// user has to log in again. So leave go-redis's retries enabled in rdb. It must also read from the
// primary, without a client-side cache, because a stale read returns a spent token.
//
// Code that logs the user out or in must hold the same lock: pass account as the lock's name.
func AccessToken(
	ctx context.Context, rdb redis.UniversalClient, locker *watchdog.Locker,
	account string, refresh func(ctx context.Context, token string) (Tokens, error),
) (string, error) {
	// In a cluster, the hash tag keeps an account's tokens on one node.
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
		return storeTokens(context.WithoutCancel(ctx), rdb, accessKey, refreshKey, tokens)
	}
	return loadOrCompute(ctx, locker, account, loader(rdb, accessKey), refreshAndStore)
}

// storeTokens stores the refresh token, then caches and returns the access token. It uses no
// transaction, because go-redis does not resend one that gets no reply.
func storeTokens(
	ctx context.Context, rdb redis.UniversalClient, accessKey, refreshKey string, tokens Tokens,
) (string, error) {
	if tokens.Refresh != "" {
		if err := rdb.Set(ctx, refreshKey, tokens.Refresh, 0).Err(); err != nil {
			return "", err
		}
	}
	if tokens.Access == "" {
		return "", errors.New("refresh returned no access token")
	}
	if tokens.Lasts <= 0 {
		return tokens.Access, nil // Set would cache it forever.
	}
	ttl := tokens.Lasts - tokens.Lasts/10 // leave time to use it
	return tokens.Access, rdb.Set(ctx, accessKey, tokens.Access, ttl).Err()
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
