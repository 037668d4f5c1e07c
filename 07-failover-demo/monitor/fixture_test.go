package monitor_test

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	saferelease "example.com/redislock/03-safe-release/production"
	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/sim"
)

// fixture is a simulated Redis, and a Monitor that all its clients report to.
type fixture struct {
	*sim.World
	node    *sim.Node
	monitor *monitor.Monitor
}

func newFixture(w *sim.World) *fixture {
	return &fixture{World: w, node: w.AddNode("Redis"), monitor: monitor.New()}
}

// client is a simulated process with a monitored locker.
type client[H monitor.Handle] struct {
	*sim.Client
	world  *sim.World
	locker *monitor.Locker[H]
	held   *monitor.Lock[H]
}

func (f *fixture) hookedClient(name string) *sim.Client {
	c := f.AddClient(name, f.node)
	c.Redis().AddHook(f.monitor.Hook("redis"))
	return c
}

// safeReleaseClient returns a client with chapter 03's lock, which has no renewal.
func (f *fixture) safeReleaseClient(name string) *client[*saferelease.Lock] {
	c := f.hookedClient(name)
	locker := monitor.Wrap(f.monitor, "orders", saferelease.New(c.Redis()), safeReleaseErrors)
	return &client[*saferelease.Lock]{Client: c, world: f.World, locker: locker}
}

// watchdogClient returns a client with chapter 04's lock, which renews its lease.
func (f *fixture) watchdogClient(name string, opts ...watchdog.Option) *client[*watchdog.Lock] {
	c := f.hookedClient(name)
	locker := monitor.Wrap(f.monitor, "orders", watchdog.New(c.Redis(), opts...), watchdogErrors)
	return &client[*watchdog.Lock]{Client: c, world: f.World, locker: locker}
}

// lock waits up to ten seconds for the lock. Failures show in the metrics.
func (c *client[H]) lock() {
	c.Do(func() {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		held, err := c.locker.Lock(ctx, "order:1", ttl)
		if err != nil {
			return
		}
		c.held = held
		c.world.AtEnd(func() { _ = held.Handle().Unlock(context.Background()) })
	})
}

func (c *client[H]) unlock() { c.Do(func() { _ = c.held.Unlock(ctx) }) }

// fillPool occupies every connection of the client's pool, as blocking commands would.
func (c *client[H]) fillPool() {
	c.Do(func() {
		rdb := c.Redis().(*redis.Client)
		for range rdb.Options().PoolSize {
			conn := rdb.Conn()
			_ = conn.Ping(ctx).Err() // a failure shows in the metrics
			c.world.AtEnd(func() { _ = conn.Close() })
		}
	})
}
