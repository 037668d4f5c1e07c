package contract

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
)

const (
	// deadShard is part of the names of the locks for which a proxyConn has no server.
	deadShard = "dead-shard:"

	// proxyTimeout is how long a proxyConn takes to give up on the dead shard.
	proxyTimeout = 200 * time.Millisecond
)

// deadShardCases cover a proxy in front of several shards, one of which is down for the given time.
// All shards share the client's pool.
func deadShardCases(outage time.Duration) []testCase {
	return []testCase{
		{
			name: "C13_trylock_on_a_dead_shard_spares_the_others",
			description: "Fifty TryLock calls a second go to a dead shard, through a pool of 20. " +
				"On the other shards, acquires succeed and no lock is lost.",
			only: virtualTime,
			run: func(t *fixture) {
				assertSparesHealthyShards(t, 50, outage, func(a *client, name string) {
					_, err := a.locker.TryLock(ctx, name, ttl)
					assert.Error(t, err)
				})
			},
		},
		{
			name: "C13_lock_on_a_dead_shard_spares_the_others",
			description: "Five Lock calls a second go to a dead shard, and WithPatience ends " +
				"them. On the other shards, acquires succeed and no lock is lost.",
			only: virtualTime,
			run: func(t *fixture) {
				assertSparesHealthyShards(t, 5, outage, func(a *client, name string) {
					// A call that outlasts WithPatience is cancelled, which fails the assertion.
					ctx, cancel := context.WithCancel(ctx)
					defer time.AfterFunc(8*time.Second, cancel).Stop()
					_, err := a.locker.Lock(ctx, name, ttl)
					assertOtherError(t, err)
				})
			},
		},
	}
}

// assertSparesHealthyShards calls acquire for the dead shard at the given rate per second.
// Meanwhile it holds five locks on the healthy shards, and acquires ten more each second, with a
// deadline of 700 ms.
func assertSparesHealthyShards(
	t *fixture, rate int, outage time.Duration, acquire func(a *client, name string),
) {
	a := t.newClient("A", poolSize(20), behindProxy)
	if renews := t.ErrLockLost != nil; renews {
		for i := range 5 {
			_, err := a.TryLock(ctx, fmt.Sprint("held:", i), 3*time.Second)
			require.NoError(t, err) // assertRedisState checks that they are still held at the end
		}
	}

	var wg sync.WaitGroup
	wg.Go(func() {
		callAtRate(rate, outage, func(i int) { acquire(a, fmt.Sprint(deadShard, i)) })
	})
	callAtRate(10, outage, func(i int) {
		lock, err := a.TryLock(t.timeout(700*time.Millisecond), fmt.Sprint("order:", i), ttl)
		require.NoError(t, err)
		assert.NoError(t, lock.Unlock(ctx))
	})
	wg.Wait()
}

// callAtRate starts rate calls of f each second, for d, and waits until all have returned.
func callAtRate(rate int, d time.Duration, f func(i int)) {
	interval := time.Second / time.Duration(rate)
	var wg sync.WaitGroup
	for i := range int(d / interval) {
		wg.Go(func() { f(i) })
		time.Sleep(interval)
	}
	wg.Wait()
}

// behindProxy makes each of a client's connections a proxyConn.
func behindProxy(o *redis.Options) {
	sim.WrapConns(o, func(conn net.Conn) net.Conn { return &proxyConn{Conn: conn} })
	o.WriteBufferSize = 8 << 10 // so that each command is one Write
}

// A proxyConn answers the commands for the dead shard with an error, and passes the others on.
// Unlike a hook, it occupies a connection of the pool while it waits.
type proxyConn struct {
	net.Conn
	owesError bool
}

func (c *proxyConn) Write(command []byte) (int, error) {
	if !bytes.Contains(command, []byte(deadShard)) {
		return c.Conn.Write(command)
	}
	c.owesError = true
	return len(command), nil
}

func (c *proxyConn) Read(reply []byte) (int, error) {
	if !c.owesError {
		return c.Conn.Read(reply)
	}
	time.Sleep(proxyTimeout)
	c.owesError = false
	return copy(reply, "-"+replyUpstreamFailure+"\r\n"), nil
}
