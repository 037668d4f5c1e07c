package spotthebug

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

// acquireLock acquires the lock for 30 seconds if it is free.
func acquireLock(ctx context.Context, rdb *redis.Client, key, token string) (bool, error) {
	ttl := 30 * time.Second
	err := rdb.Do(ctx, "SET", key, token, "NX", "EX", ttl.Milliseconds()).Err()
	if errors.Is(err, redis.Nil) {
		return false, nil
	}
	return err == nil, err
}

// tryFor tries to acquire the lock every 100 ms, for at most wait.
func tryFor(ctx context.Context, rdb *redis.Client, key, token string,
	wait time.Duration) (bool, error) {
	start := time.Now()
	for time.Since(start) < wait {
		if ok, err := setNX(ctx, rdb, key, token); ok || err != nil {
			return ok, err
		}
		time.Sleep(100 * time.Millisecond)
	}
	return false, nil
}

// tryForFixed always makes one attempt before it checks the time.
func tryForFixed(ctx context.Context, rdb *redis.Client, key, token string,
	wait time.Duration) (bool, error) {
	start := time.Now()
	for {
		if ok, err := setNX(ctx, rdb, key, token); ok || err != nil {
			return ok, err
		}
		if time.Since(start) >= wait {
			return false, nil
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// lockWithRetries returns nil if it acquired the lock.
func lockWithRetries(ctx context.Context, rdb *redis.Client, key, token string, retries int) error {
	var err error
	for i := 0; i < retries; i++ {
		var ok bool
		if ok, err = setNX(ctx, rdb, key, token); ok {
			return nil
		}
		if err == nil {
			err = errBusy
		}
	}
	return err
}

// lockWithRetriesFixed always makes one attempt, and returns nil only after a successful SET.
func lockWithRetriesFixed(ctx context.Context, rdb *redis.Client, key, token string,
	retries int) error {
	for i := 0; ; i++ {
		ok, err := setNX(ctx, rdb, key, token)
		if ok {
			return nil
		}
		if i >= retries {
			return cmp.Or(err, errBusy)
		}
	}
}

// lockOrder is called by the web service.
func lockOrder(ctx context.Context, rdb *redis.Client, id, token string) (bool, error) {
	return setNX(ctx, rdb, "lock:"+id, token)
}

// lockOrderForBatch is called by the nightly batch job.
func lockOrderForBatch(ctx context.Context, rdb *redis.Client, id, token string) (bool, error) {
	return setNX(ctx, rdb, id, token)
}

// orderKey returns the key of an order's lock.
func orderKey(id string) string { return "lock:" + id }

func lockOrderFixed(ctx context.Context, rdb *redis.Client, id, token string) (bool, error) {
	return setNX(ctx, rdb, orderKey(id), token)
}
