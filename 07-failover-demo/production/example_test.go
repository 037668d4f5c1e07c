package failover_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	failover "example.com/redislock/07-failover-demo/production"
)

// sell sells a seat at most once, to a buyer whose ID is unique and not empty. If an error leaves
// the outcome unknown, call it again. It passes the fencing token with every read and write.
func sell(ctx context.Context, locker *failover.Locker, seats *failover.Guard, buyer string) error {
	return locker.Do(ctx, "seat:12A", 30*time.Second, func(ctx context.Context) error {
		fence := failover.FromContext(ctx).Fence()
		soldTo, err := seats.Read(ctx, "seat:12A", fence)
		if err != nil {
			return err
		}
		if soldTo == buyer {
			return nil // An earlier call has written it.
		}
		if soldTo != "" {
			return fmt.Errorf("already sold to %s", soldTo)
		}
		return seats.Write(ctx, "seat:12A", buyer, fence) // ErrStale if a later holder came first
	})
}

// Three nodes hold the lock, and a fourth Redis stores the data and checks the fencing tokens.
func Example() {
	ctx := context.Background()
	var nodes []redis.UniversalClient
	for range 3 {
		node, stop := exampleRedis()
		defer stop()
		nodes = append(nodes, node)
	}

	locker, err := failover.New(nodes, failover.WithMaxHold(time.Hour))
	if err != nil {
		log.Fatal(err)
	}
	storage, stop := exampleRedis()
	defer stop()
	seats := failover.NewGuard(storage)

	fmt.Println("A:", sell(ctx, locker, seats, "A"))
	fmt.Println("B:", sell(ctx, locker, seats, "B"))
	// Output:
	// A: <nil>
	// B: already sold to A
}

// The holder of token 33 resumes from a pause after the holder of token 34 has written.
func ExampleGuard_Write() {
	ctx := context.Background()
	rdb, stop := exampleRedis()
	defer stop()

	orders := failover.NewGuard(rdb)
	if err := orders.Write(ctx, "order:1", "shipped", 34); err != nil {
		log.Fatal(err)
	}
	err := orders.Write(ctx, "order:1", "cancelled", 33)
	fmt.Println("stale write rejected:", errors.Is(err, failover.ErrStale))
	// Output: stale write rejected: true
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
