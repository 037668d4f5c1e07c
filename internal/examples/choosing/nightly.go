package choosing

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/redis/go-redis/v9"

	lock "example.com/redislock/04-watchdog"
)

// runNightly runs the named job unless its run for date, such as "2026-12-18", is claimed or done.
// A job that stops early must return an error, or its run is recorded as done.
// A nil result does not mean that the job has finished, so put dependent steps into one job.
func runNightly(
	ctx context.Context, rdb redis.UniversalClient, name, date string,
	job func(context.Context) error,
) error {
	ctx, cancel := context.WithTimeout(ctx, 50*time.Minute) // stop before the claim expires
	defer cancel()

	key := name + ":nightly:" + date
	_, claimed, err := lock.Acquire(ctx, rdb, key, rand.Text(), time.Hour)
	if err != nil || !claimed {
		return err
	}
	if err := job(ctx); err != nil {
		return err
	}
	// The job has run, so record that even during a shutdown.
	recordCtx, cancelRecord := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancelRecord()
	return rdb.Set(recordCtx, key, "done", 48*time.Hour).Err()
}
