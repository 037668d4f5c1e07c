package main

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/redistest"
)

// targetRoundTrip is typical of a client and a server in the same data centre.
const targetRoundTrip = 500 * time.Microsecond

// calibrationPings is enough for a stable median round trip.
const calibrationPings = 200

// network is the loopback interface, with an optional delay before every write. The delay is added
// in the client, because a proxy would compete with the locks and the servers for CPU.
type network struct {
	delay time.Duration
}

// loopback adds no delay.
var loopback network

// calibratedNetwork returns a network on which a PING to addr takes about targetRoundTrip.
func calibratedNetwork(t redistest.T, addr string) network {
	n := network{delay: targetRoundTrip}
	for range 3 {
		measured := roundTripMillis(t, n.connect(t, addr), calibrationPings)
		excess := time.Duration(measured*float64(time.Millisecond)) - targetRoundTrip
		n.delay = max(n.delay-excess, time.Microsecond)
	}
	return n
}

// roundTripMillis returns the median duration of a PING.
func roundTripMillis(t redistest.T, rdb redis.UniversalClient, pings int) float64 {
	samples := make([]float64, pings)
	for i := range samples {
		start := time.Now()
		must(t, rdb.Ping(context.Background()).Err())
		samples[i] = millis(time.Since(start))
	}
	return median(samples)
}

func (n network) connect(t redistest.T, addr string) *redis.Client {
	return redistest.NewClient(t, &redis.Options{
		Addr:                  addr,
		Dialer:                n.dial,
		PoolSize:              100,
		ContextTimeoutEnabled: true, // redsync relies on it for its per-node timeout
	})
}

func (n network) dial(ctx context.Context, protocol, addr string) (net.Conn, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, protocol, addr)
	if err != nil || n.delay == 0 {
		return conn, err
	}
	timer, err := newPreciseTimer()
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &delayedConn{TCPConn: conn.(*net.TCPConn), delay: n.delay, timer: timer}, nil
}

// delayedConn sleeps before each write. With one request in flight per connection, that has the
// same effect as network latency.
type delayedConn struct {
	*net.TCPConn
	delay time.Duration
	timer *preciseTimer
}

func (c *delayedConn) Write(p []byte) (int, error) {
	if err := c.timer.sleep(c.delay); err != nil {
		return 0, err
	}
	return c.TCPConn.Write(p)
}

func (c *delayedConn) Close() error {
	return errors.Join(c.TCPConn.Close(), c.timer.close())
}
