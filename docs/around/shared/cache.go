package shared

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	watchdog "example.com/redislock/04-watchdog/production"
)

// Cached returns the value of key. On a miss, one caller runs fill and caches the result for ttl.
// If ttl is 0, the entry never expires, and if it is negative, nothing is stored. An empty value
// counts as a miss, so fill should return a placeholder instead, such as "none".
//
// Code that changes what fill reads must call Invalidate. A stale value can still stay for ttl if
// the network delays both a SET and its confirmation, or if a crash or a failover of Redis loses
// Invalidate's DEL. The confirmation contains the value, so a miss uploads it twice.
//
// The lock has the same name as the entry, so a locker on the same Redis needs a key prefix.
// Without one, a miss returns an error, and a concurrent call can return the lock's token as the
// value.
//
// Cached needs permission for GET, SET, DEL, EVAL and PEXPIRE, and for PERSIST if ttl is 0. If
// Redis refuses the confirmation, Cached returns no error, and the entry lasts five seconds.
func Cached(
	ctx context.Context, rdb redis.UniversalClient, locker *watchdog.Locker,
	key string, ttl time.Duration, fill func(context.Context) (string, error),
) (string, error) {
	fillAndStore := func(ctx context.Context) (string, error) {
		value, err := fill(ctx)
		if err != nil {
			return "", err
		}
		return value, storeEntry(ctx, rdb, key, value, ttl)
	}
	return loadOrCompute(ctx, locker, key, loader(rdb, key), fillAndStore)
}

// unconfirmedTTL limits how long a SET that arrives after Invalidate can serve the old value.
const unconfirmedTTL = 5 * time.Second

// confirmScript never creates or replaces a value, so it cannot undo Invalidate.
const confirmScript = `-- confirm: 1 confirmed, 0 the entry has changed
local key, value, ttl = KEYS[1], ARGV[1], ARGV[2]
if redis.call('GET', key) ~= value then return 0 end
if tonumber(ttl) > 0 then redis.call('PEXPIRE', key, ttl) else redis.call('PERSIST', key) end
return 1`

// storeEntry stores value briefly. If the lock is still held, it then confirms the value, which
// gives it its full ttl.
func storeEntry(
	ctx context.Context, rdb redis.UniversalClient, key, value string, ttl time.Duration,
) error {
	if ttl < 0 {
		return nil
	}
	firstTTL := unconfirmedTTL
	if ttl > 0 {
		firstTTL = min(ttl, unconfirmedTTL)
	}
	err := rdb.Set(ctx, key, value, firstTTL).Err() // Even after an error, it may be stored.

	// If the lock was lost, Invalidate has not waited for this fill, so the value may be stale.
	// The caller's cancellation is not a loss, so it must not fail this check.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), unconfirmedTTL)
	defer cancel()
	if watchdog.FromContext(ctx).Extend(ctx, lockTTL) != nil {
		return deleteEntry(ctx, rdb, key)
	}
	if err != nil || ttl == firstTTL {
		return err // A failed SET may still be on its way, so it must not be confirmed.
	}
	return rdb.Eval(ctx, confirmScript, []string{key}, value, ttl.Milliseconds()).Err()
}

// Invalidate deletes the entry. Call it after the change has been committed, and retry if it fails.
// It waits for the entry's lock, because a fill in progress may be about to store the old value.
func Invalidate(
	ctx context.Context, rdb redis.UniversalClient, locker *watchdog.Locker, key string,
) error {
	// The change is committed, so continue even if the caller gives up. Outwait a crashed fill.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*lockTTL)
	defer cancel()
	lock, err := locker.Lock(ctx, key, lockTTL)
	if err != nil {
		// A full Redis refuses the lock, but accepts DEL. A fill may undo that DEL, so still fail.
		return errors.Join(err, deleteEntry(ctx, rdb, key))
	}
	defer lock.Unlock(ctx) // A loss is harmless: any later fill reads the new value.
	return deleteEntry(ctx, rdb, key)
}

// deleteEntry deletes key, even if ctx has been cancelled or has timed out.
func deleteEntry(ctx context.Context, rdb redis.UniversalClient, key string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancel()
	return rdb.Del(ctx, key).Err()
}
