package redlock_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	redlock "example.com/redislock/06-redlock/production"
)

// The lock is held on a majority of three independent nodes.
func Example() {
	ctx := context.Background()
	var nodes []redis.UniversalClient
	for range 3 {
		node, stop := exampleRedis()
		defer stop()
		nodes = append(nodes, node)
	}

	locker, err := redlock.New(nodes, redlock.WithMaxHold(time.Hour))
	if err != nil {
		log.Fatal(err)
	}
	err = locker.Do(ctx, "report:2026-11", 30*time.Second, func(ctx context.Context) error {
		if ctx.Err() != nil {
			return context.Cause(ctx) // ErrLockLost if the quorum is lost
		}
		fmt.Println("writing the report")
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: writing the report
}

// The file lists the nodes and names the environment variable that holds their password.
func ExampleReadConfig() {
	file, err := os.Open("testdata/redlock.json")
	if err != nil {
		log.Fatal(err)
	}
	defer file.Close()

	config, err := redlock.ReadConfig(file)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(len(config.Nodes), "nodes, password in", config.PasswordEnv)
	// Output: 5 nodes, password in LOCK_REDIS_PASSWORD
}

// Open creates a client for each node and returns a function that closes them.
func ExampleConfig_Open() {
	config := redlock.Config{MaxHold: redlock.Duration(time.Hour)}
	for range 3 {
		node, stop := exampleRedis()
		defer stop()
		config.Nodes = append(config.Nodes, node.Options().Addr)
	}

	locker, closeClients, err := config.Open()
	if err != nil {
		log.Fatal(err)
	}
	defer closeClients()

	err = locker.Do(context.Background(), "order:1", 30*time.Second, func(context.Context) error {
		fmt.Println("updating the order")
		return nil
	})
	if err != nil {
		log.Fatal(err)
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
