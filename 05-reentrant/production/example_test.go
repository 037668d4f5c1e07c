package reentrant_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	reentrant "example.com/redislock/05-reentrant/production"
)

type shop struct{ locker *reentrant.Locker }

// placeOrder calls reserveStock while it holds the order's lock.
func (s shop) placeOrder(ctx context.Context) error {
	return s.locker.Do(ctx, "order:1", 30*time.Second, func(ctx context.Context) error {
		fmt.Println("placing the order")
		return s.reserveStock(ctx)
	})
}

// reserveStock acquires the same lock, because it is also called on its own.
func (s shop) reserveStock(ctx context.Context) error {
	return s.locker.Do(ctx, "order:1", 30*time.Second, s.reserveStockLocked)
}

// reserveStockLocked requires the caller to hold the lock.
func (s shop) reserveStockLocked(context.Context) error {
	fmt.Println("reserving stock")
	return nil
}

// Call WithOwner once per request or job. Nested calls that share its context can re-enter.
func Example() {
	rdb, stop := exampleRedis()
	defer stop()
	s := shop{locker: reentrant.New(rdb, reentrant.WithMaxHold(time.Hour))}

	ctx := reentrant.WithOwner(context.Background())
	if err := s.placeOrder(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// placing the order
	// reserving stock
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
