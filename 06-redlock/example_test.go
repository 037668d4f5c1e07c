package redlock_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	redlock "example.com/redislock/06-redlock"
)

// The nodes must be independent servers, not replicas of one another.
func Example() {
	var nodes []redis.UniversalClient
	for range 3 {
		node, stop := exampleRedis()
		defer stop()
		nodes = append(nodes, node)
	}

	// The context limits the wait and the work. The TTL limits how long a crash blocks others.
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	err := redlock.Do(ctx, nodes, "order:1", 30*time.Second, func(ctx context.Context) error {
		fmt.Println("updating the order") // Stop when ctx is cancelled.
		return nil
	})
	if err != nil {
		log.Fatal(err) // ErrLost if the lock was lost, or its release is unconfirmed
	}
	// Output: updating the order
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
