package judge

import (
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/sim"
)

// maxRequests is far more than any scenario needs.
const maxRequests = 2000

// client is a simulated process that runs the solution.
type client struct {
	*sim.Client
	rdb   *redis.Client
	nodes []redis.UniversalClient // for Redlock; see trial.useNodes
	owner string                  // for the reentrant lock

	world      *sim.World
	running    atomic.Pointer[call]
	replyDelay atomic.Int64 // a time.Duration
	requests   atomic.Int64
	redisHangs atomic.Bool
	timesOut   atomic.Bool
}

func newClient(w *sim.World, name string, node *sim.Node) *client {
	c := &client{world: w}
	c.Client = w.AddClient(name, node, c.configure)
	c.OnScript = c.keepScript
	c.rdb = c.Redis().(*redis.Client)
	return c
}

func (c *client) configure(opts *redis.Options) {
	opts.ReadTimeout = -1 // A hung node blocks the solution unless it protects itself.
	opts.PoolSize = 20    // Hung calls can fill the pool; see sim.World.AddClient.
	sim.WrapConns(opts, func(conn net.Conn) net.Conn { return clientConn{conn, c} })
}

// delayReplies makes the client see each reply d after Redis has executed the command.
func (tr *trial) delayReplies(c *client, d time.Duration) {
	// Connect first, so that the delay does not also apply to the handshake.
	c.rdb.Ping(tr.ctx)
	for _, node := range c.nodes {
		node.Ping(tr.ctx)
	}
	c.note("replies take " + d.String())
	c.replyDelay.Store(int64(d))
}

// hang makes the only node stop replying.
func (tr *trial) hang() {
	tr.node.Hang()
	tr.a.redisHangs.Store(true)
}

// step resumes the client until its next command. The channel is closed when it pauses again.
func (c *client) step() <-chan struct{} {
	paused := make(chan struct{})
	c.PauseBefore(func([]string) bool {
		close(paused)
		return true
	})
	c.Resume()
	return paused
}

// note adds a line to the client's column in the timeline.
func (c *client) note(text string) {
	c.world.Record(sim.Event{Kind: sim.Fault, Client: c.Name(), Text: text})
}

func (c *client) flooded() bool { return c.requests.Load() > maxRequests }

// clientConn observes a client's requests, and applies its faults and request limit.
type clientConn struct {
	net.Conn
	client *client
}

func (c clientConn) Write(request []byte) (int, error) {
	c.client.requests.Add(1)
	if c.client.flooded() {
		// Commands take no virtual time, so a loop that never sleeps would stop the clock.
		select {}
	}
	if c.client.redisHangs.Load() { // A timeline shows only the commands that Redis executes.
		c.client.note("blocks in a call to Redis")
	}
	if c.client.timesOut.Load() {
		return 0, os.ErrDeadlineExceeded
	}
	n, err := c.Conn.Write(request)
	time.Sleep(time.Duration(c.client.replyDelay.Load()))
	return n, err
}

// hold is one acquisition of a lock: its arguments, and what Acquire returned.
type hold struct {
	client *client
	key    string
	token  string
	ttl    time.Duration

	deadline time.Time // from chapter 04 on
	fence    int64     // chapter 07
}

func (c *client) newHold() *hold {
	var random [16]byte // Timelines show 32 hexadecimal digits as "A's token".
	rand.Read(random[:])
	return &hold{client: c, key: key, token: fmt.Sprintf("%x", random), ttl: ttl}
}

// set acquires the lock on one node without using the solution.
func (tr *trial) set(rdb redis.UniversalClient, h *hold) {
	err := rdb.Do(tr.ctx, "SET", h.key, h.token, "NX", "PX", h.ttl.Milliseconds()).Err()
	if err != nil {
		tr.fail("%s cannot acquire the lock, which should be free: %v", h.client.Name(), err)
	}
}
