package naivesetnx_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	naivesetnx "example.com/redislock/internal/deprecated/01-naive-setnx"
)

// sell runs updateStock unless another process is selling the same item.
func sell(ctx context.Context, locker *naivesetnx.Locker, updateStock func()) error {
	lock, err := locker.TryLock(ctx, "item:7", 30*time.Second)
	if err != nil {
		return err // ErrNotAcquired if another process holds the lock
	}
	updateStock()
	return lock.Unlock(ctx)
}

// Client B tries to sell an item while client A is in the critical section.
func Example() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	locker := naivesetnx.New(rdb)
	err := sell(ctx, locker, func() {
		fmt.Println("A sells the item")
		err := sell(ctx, locker, func() { fmt.Println("B sells the item") })
		if errors.Is(err, naivesetnx.ErrNotAcquired) {
			fmt.Println("B finds the lock busy")
		}
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// A sells the item
	// B finds the lock busy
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
