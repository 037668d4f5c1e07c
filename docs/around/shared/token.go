package shared

import (
	"cmp"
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

// ErrLoginChanged means that the stored refresh token was deleted or replaced during the refresh,
// as by a logout or a new login. Call AccessToken again to use the current login, if there is one.
var ErrLoginChanged = errors.New("the login changed during the refresh")

// These replace the caller's deadline once the refresh token is being spent.
const refreshTimeout, storeTimeout = time.Minute, 30 * time.Second

// AccessToken returns the account's access token, calling refresh if it has expired. Once refresh
// has started, it gets refreshTimeout, whatever happens to ctx. For an account that is logged out,
// AccessToken returns redis.Nil.
//
// If refresh times out, or Redis then fails for all of storeTimeout, the refresh token may be spent,
// and the user has to log in again. rdb must read from the primary, without a client-side cache,
// because a stale read returns a spent token.
//
// A new refresh token keeps the old one's TTL. For a sliding login, have refresh send EXPIRE for
// "{account}:refresh" before it calls the provider. When that key expires, a cached access token is
// still served for the rest of its own TTL.
//
// To log the user out or in, first delete or replace the refresh token, and then the access token.
//
// AccessToken needs a durable Redis: by default, a crash loses every login that was refreshed since
// the last snapshot. It also needs Redis 6 or later, and permission for GET, SET, EVAL and TIME.
// Some managed services forbid TIME in a script, and every refresh then fails.
func AccessToken(
	ctx context.Context, rdb redis.UniversalClient, locker *watchdog.Locker,
	account string, refresh func(ctx context.Context, token string) (Tokens, error),
) (string, error) {
	// In a cluster, the hash tag keeps an account's tokens on one node.
	accessKey := "{" + account + "}:access"
	refreshKey := "{" + account + "}:refresh"

	refreshAndStore := func(ctx context.Context) (string, error) {
		requested, err := rdb.Eval(ctx, clockScript, []string{refreshKey}).Int64()
		if err != nil {
			return "", err
		}
		token, err := rdb.Get(ctx, refreshKey).Result()
		if err != nil {
			return "", err
		}
		if ctx.Err() != nil {
			return "", context.Cause(ctx) // After a loss, another holder may have spent the token.
		}
		// The provider spends the token even if we hang up, so from here on, ignore the caller.
		ctx = context.WithoutCancel(ctx)
		refreshCtx, cancel := context.WithTimeout(ctx, refreshTimeout)
		defer cancel()
		tokens, err := refresh(refreshCtx, token)
		if err != nil {
			return "", err
		}
		tokens.Refresh = cmp.Or(tokens.Refresh, token)
		if err := replaceRefreshToken(ctx, rdb, refreshKey, token, tokens.Refresh); err != nil {
			return "", err
		}
		return cacheAccessToken(ctx, rdb, accessKey, refreshKey, tokens, requested)
	}
	return loadOrCompute(ctx, locker, account, loader(rdb, accessKey), refreshAndStore)
}

// replaceScript is an idempotent compare-and-set. It must not store the access token too: while a
// slot migrates, a script with two keys can fail, which would lose the login.
const replaceScript = `-- replace: 1 stored, 0 the login has changed
local key, old, new = KEYS[1], ARGV[1], ARGV[2]
local current = redis.call('GET', key)
if current == new then return 1 end
if current ~= old then return 0 end
redis.call('SET', key, new, 'KEEPTTL')
return 1`

// replaceRefreshToken stores next, unless the stored token is no longer old. It retries, because
// next is the only valid refresh token.
func replaceRefreshToken(
	ctx context.Context, rdb redis.UniversalClient, key, old, next string,
) error {
	deadline := time.Now().Add(storeTimeout)
	for {
		stored, err := rdb.Eval(ctx, replaceScript, []string{key}, old, next).Bool()
		if err == nil && !stored {
			return ErrLoginChanged
		}
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(500 * time.Millisecond)
	}
}

// readClock sets now to Redis's clock, in milliseconds.
const readClock = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
`

// clockScript takes a key only to reach that key's node.
const clockScript = `-- clock` + readClock + `return now`

// cacheScript caches the access token only for the login that it belongs to. It subtracts the
// token's age itself, because the command can be delayed.
const cacheScript = `-- cache: 1 done, 0 the login has changed` + readClock + `
local accessKey, refreshKey = KEYS[1], KEYS[2]
local access, refresh, requested, lifetime = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
if redis.call('GET', refreshKey) ~= refresh then return 0 end
local ttl = lifetime - math.max(now - requested, 0)
if ttl > 0 then redis.call('SET', accessKey, access, 'PX', string.format('%.0f', ttl)) end
return 1`

// cacheAccessToken returns the access token even if Redis fails, since the login is safe by then.
// The token's lifetime counts from the request, because the provider may have issued it at once.
func cacheAccessToken(
	ctx context.Context, rdb redis.UniversalClient, accessKey, refreshKey string,
	tokens Tokens, requested int64,
) (string, error) {
	if tokens.Access == "" {
		return "", errors.New("refresh returned no access token")
	}
	lifetime := (tokens.Lasts - tokens.Lasts/10).Milliseconds() // leave time to use it
	sameLogin, err := rdb.Eval(ctx, cacheScript, []string{accessKey, refreshKey},
		tokens.Access, tokens.Refresh, requested, lifetime).Bool()
	if err == nil && !sameLogin {
		return "", ErrLoginChanged
	}
	return tokens.Access, err
}
