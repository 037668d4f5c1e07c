package saferelease_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	saferelease "example.com/redislock/03-safe-release/production"
)

func Example() {
	rdb, stop := exampleRedis()
	defer stop()
	locker := saferelease.New(rdb)

	// The context limits the wait for the lock. The TTL limits how long it is held.
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	lock, err := locker.Lock(ctx, "order:1", 30*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("updating", lock.Key())
	if err := lock.Unlock(ctx); err != nil {
		log.Fatal(err) // ErrNotHeld if the work outlived the lease
	}
	// Output: updating order:1
}

// Do releases the lock even if the function fails or panics.
func ExampleLocker_Do() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	locker := saferelease.New(rdb)
	err := locker.Do(ctx, "order:1", 30*time.Second, func(context.Context) error {
		return errors.New("card declined")
	})
	fmt.Println(err)
	fmt.Println("still locked:", rdb.Exists(ctx, "lock:order:1").Val() == 1)
	// Output:
	// card declined
	// still locked: false
}

// TryLock suits work that can be skipped if another client is already doing it.
func ExampleLocker_TryLock() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	locker := saferelease.New(rdb)
	for _, client := range []string{"A", "B"} {
		lock, err := locker.TryLock(ctx, "cache-refresh", 30*time.Second)
		if errors.Is(err, saferelease.ErrNotAcquired) {
			fmt.Println(client, "skips the refresh")
			continue
		}
		if err != nil {
			log.Fatal(err)
		}
		defer lock.Unlock(ctx)
		fmt.Println(client, "refreshes the cache")
	}
	// Output:
	// A refreshes the cache
	// B skips the refresh
}

// WithHolder lets an operator see who holds a lock, and since when, with a plain GET.
func ExampleWithHolder() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	locker := saferelease.New(rdb, saferelease.WithHolder("pod-7"))
	lock, err := locker.Lock(ctx, "order:1", 30*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	defer lock.Unlock(ctx)

	value := rdb.Get(ctx, "lock:order:1").Val() // "7f3c… pod-7 2026-12-18T03:12:05Z"
	fmt.Println("held by", strings.Fields(value)[1])
	// Output: held by pod-7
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
