package sim

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"

	"example.com/redislock/internal/harness/resp"
)

const (
	// defaultPoolSize is go-redis's default on two CPUs, fixed so that all machines behave alike.
	defaultPoolSize = 20
	// explorationPoolSize leaves room for every pending request. go-redis also stops dialling a
	// node after this many failures.
	explorationPoolSize = 100
	// retryBackoff replaces go-redis's randomized backoff.
	retryBackoff = 100 * time.Millisecond
)

// Client is a simulated process. It has a go-redis client for each node that it uses, and runs the
// scenario's tasks one after another.
type Client struct {
	// OnScript, if set, receives a trace whenever a node processes one of the client's scripts.
	// There is none for a request that never arrives, or that [Node.FailCommands] rejects.
	// OnScript is called with the world's mutex held.
	OnScript func(Trace)

	world    *World
	name     string
	rdbs     []*redis.Client
	conns    map[*conn]bool
	lastTask chan struct{} // closed when the most recent task has returned

	rules          []resp.Rule[*Late]
	paused         bool
	waiters        []chan struct{} // goroutines blocked by the pause, in order of arrival
	crashed        bool
	partitioned    bool
	messagesToLose int
}

// AddClient adds a client that is connected to n. Its go-redis client has the default timeouts and
// retries, with a fixed backoff of 100 ms; opts can change them. A client that may have to wait
// for a pooled connection must set PoolSize, to at most 20; see [FlushPools].
func (w *World) AddClient(name string, n *Node, opts ...func(*redis.Options)) *Client {
	c := &Client{world: w, name: name, conns: map[*conn]bool{}}
	w.mu.Lock()
	w.clients = append(w.clients, c)
	w.mu.Unlock()
	c.Connect(n, opts...)
	return c
}

// AddQuorumClient is like AddClient, but connects to every node. It also returns the go-redis
// clients, in the order of the nodes.
func (w *World) AddQuorumClient(
	name string, opts ...func(*redis.Options),
) (*Client, []redis.UniversalClient) {
	c := w.AddClient(name, w.nodes[0], opts...)
	rdbs := []redis.UniversalClient{c.Redis()}
	for _, n := range w.nodes[1:] {
		rdbs = append(rdbs, c.Connect(n, opts...))
	}
	return c, rdbs
}

// Connect gives the process another go-redis client, connected to n.
func (c *Client) Connect(n *Node, opts ...func(*redis.Options)) redis.UniversalClient {
	options := &redis.Options{
		// The address is never dialled. A host name would be resolved outside the bubble.
		Addr: fmt.Sprintf("127.0.0.1:%d", 6379+n.index),
		Dialer: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return c.dial(ctx, n)
		},
		MinRetryBackoff: retryBackoff,
		MaxRetryBackoff: retryBackoff,

		// Keep connections cheap: an exploration opens thousands.
		ReadBufferSize:           1024,
		WriteBufferSize:          1024,
		DisableIdentity:          true,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}
	for _, opt := range opts {
		opt(options)
	}

	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	if c.world.gate != nil {
		options.PoolSize = explorationPoolSize
	}
	if options.PoolSize == 0 {
		options.PoolSize = defaultPoolSize
	} else if options.PoolSize <= defaultPoolSize && !c.world.smallPool {
		c.world.smallPool = true
		FlushPools() // It is slow, and once covers all of the world's clients.
	}
	rdb := redis.NewClient(options)
	c.rdbs = append(c.rdbs, rdb)
	return rdb
}

func (c *Client) dial(ctx context.Context, n *Node) (net.Conn, error) {
	c.waitWhilePaused()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	if n.down || c.partitioned || c.world.ended {
		return nil, &net.OpError{Op: "dial", Net: "sim", Err: errors.New("connection refused")}
	}
	cn := newConn(c, n)
	c.conns[cn] = true
	return cn, nil
}

// Name returns the client's name in the history.
func (c *Client) Name() string { return c.name }

// Redis returns the go-redis client for the client's first node.
func (c *Client) Redis() redis.UniversalClient { return c.rdbs[0] }

// Do runs task after the client's earlier tasks. It returns when the task has finished or is
// blocked, for example on a timer or by a pause. A paused client starts the task when it resumes.
func (c *Client) Do(task func()) {
	c.Enqueue(task)
	synctest.Wait()
	if len(c.world.nodes) > 1 {
		time.Sleep(settleTime)
		synctest.Wait()
	}
}

// Enqueue queues a task like Do, but does not wait. Unlike Do, it can be called from any goroutine.
func (c *Client) Enqueue(task func()) {
	done := make(chan struct{})
	c.world.mu.Lock()
	previous := c.lastTask
	c.lastTask = done
	c.world.mu.Unlock()
	go func() {
		defer close(done)
		if previous != nil {
			<-previous
		}
		c.waitWhilePaused()
		task()
	}()
}

func (c *Client) waitForTasks() {
	c.world.mu.Lock()
	last := c.lastTask
	c.world.mu.Unlock()
	if last != nil {
		<-last
	}
}

// waitWhilePaused blocks while the client is paused, frozen or crashed.
func (c *Client) waitWhilePaused() {
	for {
		c.world.mu.Lock()
		if !c.paused {
			c.world.mu.Unlock()
			return
		}
		resumed := make(chan struct{})
		c.waiters = append(c.waiters, resumed)
		c.world.mu.Unlock()
		<-resumed
	}
}
