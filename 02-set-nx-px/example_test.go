package setnxpx_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	setnxpx "example.com/redislock/02-set-nx-px"
)

func Example() {
	rdb, stop := exampleRedis()
	defer stop()

	// The context limits the wait and the work, so its timeout is shorter than the TTL.
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	err := setnxpx.Do(ctx, rdb, "order:1", 30*time.Second, func(ctx context.Context) error {
		fmt.Println("updating the order") // This must finish within the TTL.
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
