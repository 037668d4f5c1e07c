package monitor_test

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/redis/go-redis/v9"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/07-failover-demo/monitor"
)

// Instrument a locker and its Redis client. A service would expose the registry with
// promhttp.HandlerFor.
func Example() {
	server, err := miniredis.Run() // in place of a real server
	if err != nil {
		panic(err)
	}
	defer server.Close()
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	defer func() { _ = rdb.Close() }()

	m := monitor.New()
	registry := prometheus.NewRegistry()
	registry.MustRegister(m)
	rdb.AddHook(m.Hook("redis-1"))
	locks := monitor.Wrap(m, "orders", watchdog.New(rdb), monitor.Errors{
		NotAcquired: watchdog.ErrNotAcquired, NotHeld: watchdog.ErrNotHeld,
		Expired: watchdog.ErrExpired, Stolen: watchdog.ErrStolen,
	})

	ctx := context.Background()
	for order := range 3 {
		lock, err := locks.TryLock(ctx, fmt.Sprint("order:", order), 30*time.Second)
		if err != nil {
			panic(err)
		}
		work := lock.Handle().Context() // Handle returns the *watchdog.Lock
		fmt.Println(lock.Key(), work.Err())
		if order < 2 { // keep the last one
			_ = lock.Unlock(ctx)
		}
	}
	printMetrics(registry, "redislock_attempts_total", "redislock_held", "redislock_unlocks_total")
	// Output:
	// order:0 <nil>
	// order:1 <nil>
	// order:2 <nil>
	// redislock_attempts_total acquired 3
	// redislock_held 1
	// redislock_unlocks_total released 2
}

// An audit finds the key that a crashed chapter 01 client left without a TTL.
func ExampleAudit() {
	server, err := miniredis.Run()
	if err != nil {
		panic(err)
	}
	defer server.Close()
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	defer func() { _ = rdb.Close() }()
	ctx := context.Background()
	_ = rdb.SetNX(ctx, "lock:order:1", "locked", 0).Err()
	if _, err := watchdog.New(rdb).TryLock(ctx, "order:2", 30*time.Second); err != nil {
		panic(err)
	}

	report, err := monitor.Audit(ctx, rdb, monitor.Limits{MaxTTL: time.Minute})
	if err != nil {
		panic(err)
	}
	fmt.Println(report.Locks, "locks,", report.Problems(), "problem")
	for _, key := range report.NoTTL.Keys {
		fmt.Println(key.Name, "never expires")
	}
	// Output:
	// 2 locks, 1 problem
	// lock:order:1 never expires
}

// printMetrics prints the non-zero series of the named metrics.
func printMetrics(registry prometheus.Gatherer, names ...string) {
	families, err := registry.Gather()
	if err != nil {
		panic(err)
	}
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			name := family.GetName()
			value := metric.GetCounter().GetValue() + metric.GetGauge().GetValue()
			if value == 0 || !slices.Contains(names, name) {
				continue
			}
			for _, label := range metric.GetLabel() {
				if label.GetName() == "outcome" {
					name += " " + label.GetValue()
				}
			}
			fmt.Println(name, value)
		}
	}
}
