package monitor_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/redistest"
)

// BenchmarkOverhead times an uncontended TryLock and Unlock on a local server: bare, wrapped, and
// wrapped and hooked. The variants are interleaved so that background load affects them alike.
// It reports the bare median, and the other medians as multiples of it.
func BenchmarkOverhead(b *testing.B) {
	b.Run("03", func(b *testing.B) {
		measureOverhead(b, safeReleaseErrors, func(rdb *redis.Client) monitor.Source[*saferelease.Lock] {
			return saferelease.New(rdb)
		})
	})
	b.Run("04", func(b *testing.B) {
		measureOverhead(b, watchdogErrors, func(rdb *redis.Client) monitor.Source[*watchdog.Lock] {
			return watchdog.New(rdb)
		})
	})
}

func measureOverhead[H monitor.Handle](
	b *testing.B, errs monitor.Errors, newLocker func(*redis.Client) monitor.Source[H],
) {
	server := redistest.Start(b)
	m := monitor.New()
	hookedClient := server.Client(b)
	hookedClient.AddHook(m.Hook("redis"))
	bare := newLocker(server.Client(b))
	wrapped := monitor.Wrap(m, "orders", newLocker(server.Client(b)), errs)
	hooked := monitor.Wrap(m, "orders", newLocker(hookedClient), errs)
	variants := []func() time.Duration{
		func() time.Duration { return timeCycle(b, bare) },
		func() time.Duration { return timeCycle(b, wrapped) },
		func() time.Duration { return timeCycle(b, hooked) },
	}
	for i := range 300 { // warm up
		variants[i%len(variants)]()
	}

	times := make([][]time.Duration, len(variants))
	for round := 0; b.Loop(); round++ {
		for offset := range variants {
			i := (round + offset) % len(variants)
			times[i] = append(times[i], variants[i]())
		}
	}
	baseline := median(times[0])
	b.ReportMetric(baseline, "ns/lock+unlock")
	b.ReportMetric(median(times[1])/baseline, "×wrapper")
	b.ReportMetric(median(times[2])/baseline, "×wrapper+hook")
	b.ReportMetric(0, "ns/op") // hide the sum of the three variants
}

func timeCycle[H monitor.Handle](b *testing.B, locker monitor.Source[H]) time.Duration {
	start := time.Now()
	lock, err := locker.TryLock(ctx, "order:1", ttl)
	if err == nil {
		err = lock.Unlock(ctx)
	}
	elapsed := time.Since(start)
	require.NoError(b, err)
	return elapsed
}

func median(times []time.Duration) float64 {
	slices.Sort(times)
	return float64(times[len(times)/2])
}

// BenchmarkWrapper measures the wrapper around a lock that does nothing.
func BenchmarkWrapper(b *testing.B) {
	locker := wrapFake(monitor.New(), &fakeLock{lease: b.Context()})
	b.ReportAllocs()
	for b.Loop() {
		lock, _ := locker.TryLock(ctx, "order:1", ttl)
		_ = lock.Unlock(ctx)
	}
}

// BenchmarkHook measures the hook around a command that does nothing.
func BenchmarkHook(b *testing.B) {
	cmd := redis.NewCmd(ctx, eval("release")...)
	cmd.SetVal(int64(1))
	noop := func(context.Context, redis.Cmder) error { return nil }
	process := monitor.New().Hook("redis").ProcessHook(noop)
	b.ReportAllocs()
	for b.Loop() {
		_ = process(ctx, cmd)
	}
}
