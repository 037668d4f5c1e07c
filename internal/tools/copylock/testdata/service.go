// Service runs its arguments as a command while it holds a lock, or else prints "busy".
// .ci/copies.sh builds it with an old and a new copy of the lock.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"time"

	"github.com/redis/go-redis/v9"

	"example.org/shop/lock"
)

func main() {
	rdb := redis.NewClient(&redis.Options{Addr: os.Getenv("REDIS_ADDR")})
	locker := lock.New(rdb, lock.WithMaxWait(0))
	err := locker.Do(context.Background(), "job", 30*time.Second, func(ctx context.Context) error {
		cmd := exec.CommandContext(ctx, os.Args[1], os.Args[2:]...)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		return cmd.Run()
	})
	if errors.Is(err, lock.ErrNotAcquired) {
		fmt.Println("busy")
	} else if err != nil {
		log.Fatal(err)
	}
}
