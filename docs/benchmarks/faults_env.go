package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

// faultEnv is one lock with its own servers and clients.
type faultEnv struct {
	t       redistest.T
	nodes   servers
	standby server
	proxy   *redistest.Proxy
	pools   []redis.UniversalClient
	acquire acquireLeaseFunc
}

func newFaultEnv(t redistest.T, f fault, s subject) *faultEnv {
	nodes := 1
	if f.fiveNodes {
		nodes = 5
	}
	env := &faultEnv{t: t, nodes: startServers(t, nodes)}
	if f.standby {
		env.standby = startServers(t, 1)[0]
	}
	for _, node := range env.nodes {
		opts := &redis.Options{
			Addr:                  node.Addr(),
			ContextTimeoutEnabled: f.contextTimeout,
			PoolSize:              2 * idleConnections,
		}
		if f.proxy {
			env.proxy = redistest.NewProxy(t, node.Addr())
			opts.Addr = env.proxy.Addr()
			opts.Dialer = dialOpaque
		}
		env.pools = append(env.pools, redistest.NewClient(t, opts))
	}
	env.acquire = s.open(env)
	return env
}

// dialOpaque hides the socket, as TLS does, so that go-redis cannot detect a dead connection
// before using it.
func dialOpaque(ctx context.Context, protocol, addr string) (net.Conn, error) {
	conn, err := loopback.dial(ctx, protocol, addr)
	if err != nil {
		return nil, err
	}
	return struct{ net.Conn }{conn}, nil
}

// loadScripts runs one cycle, so that the reply that a fault drops is not merely NOSCRIPT.
func (env *faultEnv) loadScripts(ctx context.Context) error {
	held, err := env.acquire(ctx, defaultTTL)
	if err != nil {
		return err
	}
	return held.release(ctx)
}

// fillPool leaves idleConnections in the pool, by blocking that many commands at once.
func (env *faultEnv) fillPool(ctx context.Context) {
	rdb := env.pools[0]
	env.nodes.hang()
	var wg sync.WaitGroup
	for range idleConnections {
		wg.Go(func() { rdb.Get(ctx, "any") })
	}
	deadline := time.Now().Add(3 * time.Second)
	for rdb.PoolStats().TotalConns < idleConnections && time.Now().Before(deadline) {
		time.Sleep(time.Millisecond)
	}
	env.nodes.resume()
	wg.Wait()
}

// timeAcquire says how long an acquire with a short deadline takes to fail.
func (env *faultEnv) timeAcquire(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, shortDeadline)
	defer cancel()
	start := time.Now()
	if _, err := env.acquire(ctx, defaultTTL); err == nil {
		return "acquired"
	}
	return fmt.Sprintf("%.1f s", time.Since(start).Seconds())
}

// describeRelease releases a lease, and says what the call returned and whether a key remains.
func (env *faultEnv) describeRelease(ctx context.Context, held lease) string {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	outcome := "error"
	switch err := held.release(ctx); {
	case err == nil:
		outcome = "released"
	case slices.ContainsFunc(locks.Production, func(ch locks.Chapter) bool {
		return errors.Is(err, ch.ErrReleaseUnconfirmed)
	}):
		outcome = "unconfirmed"
	}
	return outcome + env.leftoverSuffix(env.nodes)
}

// leftoverSuffix returns the text to append to an outcome if the lock left a key on the nodes.
func (env *faultEnv) leftoverSuffix(nodes servers) string {
	if nodes.leftoverKeys(env.t, cleanupGrace) > 0 {
		return ", key left"
	}
	return ""
}
