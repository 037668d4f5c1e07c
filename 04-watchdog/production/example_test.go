package watchdog_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	watchdog "example.com/redislock/04-watchdog/production"
)

// An empty prefix makes the lock's name its Redis key, as in most other lock libraries.
func ExampleWithKeyPrefix() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	locker := watchdog.New(rdb, watchdog.WithKeyPrefix(""))
	lock, err := locker.Lock(ctx, "order:1", 30*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	defer lock.Unlock(ctx)

	fmt.Println(rdb.Keys(ctx, "*").Val())
	// Output: [order:1]
}

// writeReport checks its context before each step, so it stops if the lock is lost.
func writeReport(ctx context.Context) error {
	for _, section := range []string{"items", "costs"} {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		fmt.Println("writing", section)
	}
	return nil
}

// Do renews the lease while the function runs, here for at most an hour.
func ExampleLocker_Do() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	locker := watchdog.New(rdb, watchdog.WithMaxHold(time.Hour))
	if err := locker.Do(ctx, "order:1", 30*time.Second, writeReport); err != nil {
		log.Fatal(err)
	}
	// Output:
	// writing items
	// writing costs
}

// When a renewal finds that the lock is lost, the function's context is cancelled.
func ExampleLocker_Do_lostLock() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	locker := watchdog.New(rdb, watchdog.WithRenewEvery(10*time.Millisecond))
	err := locker.Do(ctx, "order:1", 30*time.Second, func(ctx context.Context) error {
		rdb.Del(ctx, "lock:order:1") // An operator deletes the key.
		select {
		case <-time.After(20 * time.Second): // slow work
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	})
	fmt.Println("lock lost:", errors.Is(err, watchdog.ErrLockLost))
	// Output: lock lost: true
}

func ExampleFromContext() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	err := watchdog.New(rdb).Do(ctx, "order:1", 30*time.Second, func(ctx context.Context) error {
		fmt.Println("holding", watchdog.FromContext(ctx).Key())
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: holding order:1
}

// Extend the lease before a step that cannot be interrupted, such as a 40-second print job.
func ExampleLock_Extend() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	locker := watchdog.New(rdb, watchdog.WithMaxHold(time.Hour))
	err := locker.Do(ctx, "order:1", 30*time.Second, func(ctx context.Context) error {
		lock := watchdog.FromContext(ctx)
		if err := lock.Extend(ctx, time.Minute); err != nil {
			return err
		}
		if time.Until(lock.Until()) < 40*time.Second { // WithMaxHold can cap the extension.
			return errors.New("not enough time left to print")
		}
		fmt.Println("printing")
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: printing
}

// exampleRedis starts an in-process Redis. A real program passes its own server's address to
// redis.NewClient.
func exampleRedis() (rdb *redis.Client, stop func()) {
	server, err := miniredis.Run()
	if err != nil {
		log.Fatal(err)
	}
	rdb = redis.NewClient(&redis.Options{Addr: server.Addr()})
	return rdb, func() {
		_ = rdb.Close()
		server.Close()
	}
}
