package shared

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	watchdog "example.com/redislock/04-watchdog/production"
)

// Cached returns the value of key. On a miss, one caller runs fill and caches the result for ttl.
// An empty value counts as a miss, so fill should return a placeholder instead, such as "none".
// Code that changes what fill reads must call Invalidate. A stale value can still stay for ttl if a
// fill loses its lock and then its connection, or if the network delays a duplicate of its SET.
//
// The lock has the same name as the entry, so a locker on the same Redis needs a key prefix.
// Without one, a miss returns an error, and a concurrent call can return the lock's token as the
// value.
func Cached(
	ctx context.Context, rdb redis.UniversalClient, locker *watchdog.Locker,
	key string, ttl time.Duration, fill func(context.Context) (string, error),
) (string, error) {
	fillAndStore := func(ctx context.Context) (string, error) {
		value, err := fill(ctx)
		if err != nil {
			return "", err
		}
		err = rdb.Set(ctx, key, value, ttl).Err() // Even after an error, it may be stored.
		// If the lock was lost, Invalidate has not waited for this fill, so the value may be stale.
		// The caller's cancellation is not a loss, so it must not fail this check.
		if watchdog.FromContext(ctx).Extend(context.WithoutCancel(ctx), lockTTL) != nil {
			return value, deleteEntry(ctx, rdb, key)
		}
		return value, err
	}
	return loadOrCompute(ctx, locker, key, loader(rdb, key), fillAndStore)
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
