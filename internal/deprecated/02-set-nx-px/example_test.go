package setnxpx_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	setnxpx "example.com/redislock/internal/deprecated/02-set-nx-px"
)

func Example() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	lock, err := setnxpx.New(rdb).TryLock(ctx, "order:1", 30*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("updating", lock.Key())
	if err := lock.Unlock(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: updating order:1
}

// A holder that has outlived its lease finds out from Unlock.
func ExampleLock_Unlock() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	locker := setnxpx.New(rdb)
	lockA, err := locker.TryLock(ctx, "order:1", 30*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	rdb.Del(ctx, "lock:order:1") // Simulate the expiry of A's lease.
	lockB, err := locker.TryLock(ctx, "order:1", 30*time.Second)
	if err != nil {
		log.Fatal(err)
	}

	fmt.Println("A lost the lock:", errors.Is(lockA.Unlock(ctx), setnxpx.ErrStolen))
	fmt.Println("B released the lock:", lockB.Unlock(ctx) == nil)
	// Output:
	// A lost the lock: true
	// B released the lock: true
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
