package failover_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	failover "example.com/redislock/07-failover-demo"
)

var errSold = errors.New("already sold")

var errStale = errors.New("write rejected: a later holder has read or written the seat")

// sell sells a seat at most once, to a buyer whose ID is unique and not empty. After any error but
// errSold, call it again to complete the sale.
func sell(ctx context.Context, nodes []redis.UniversalClient, db *redis.Client,
	buyer string) error {
	const seat, ttl = "seat:12A", 30 * time.Second
	return failover.Do(ctx, nodes, seat, ttl, func(ctx context.Context, fence int64) error {
		soldTo, err := failover.Read(ctx, db, seat, fence)
		if err != nil {
			return err
		}
		if soldTo == buyer {
			return nil // An earlier call has written it.
		}
		if soldTo != "" {
			return fmt.Errorf("%w to %s", errSold, soldTo)
		}
		accepted, err := failover.Write(ctx, db, seat, buyer, fence)
		if err != nil {
			return err
		}
		if !accepted { // Write does not report that as an error.
			return errStale
		}
		return nil
	})
}

// Three nodes hold the lock, and a fourth Redis stores the data and checks the fencing tokens.
func Example() {
	var nodes []redis.UniversalClient
	for range 3 {
		node, stop := exampleRedis()
		defer stop()
		nodes = append(nodes, node)
	}
	db, stop := exampleRedis()
	defer stop()

	fmt.Println("A:", sell(context.Background(), nodes, db, "A"))
	fmt.Println("B:", sell(context.Background(), nodes, db, "B"))
	// Output:
	// A: <nil>
	// B: already sold to A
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
