package sim

import (
	"io"
	"testing/synctest"

	"example.com/redislock/internal/harness/resp"
)

// PauseBefore pauses the client just before it sends the next matching request, until Resume.
func (c *Client) PauseBefore(m resp.Match) { c.addRule(resp.PauseBefore, m, 1) }

// PauseAfter pauses the client between the execution of the next matching request and its reply.
func (c *Client) PauseAfter(m resp.Match) { c.addRule(resp.PauseAfter, m, 1) }

// CrashAfter crashes the client between the execution of the next matching request and its reply.
func (c *Client) CrashAfter(m resp.Match) { c.addRule(resp.CrashAfter, m, 1) }

// LoseRequest breaks the connection before each of the next n matching requests is executed.
func (c *Client) LoseRequest(m resp.Match, n int) { c.addRule(resp.LoseRequest, m, n) }

// LoseReply breaks the connection after each of the next n matching requests is executed.
func (c *Client) LoseReply(m resp.Match, n int) { c.addRule(resp.LoseReply, m, n) }

// DeliverLate holds the next matching request in the network until [Late.Deliver].
func (c *Client) DeliverLate(m resp.Match) *Late { return c.addRule(resp.DeliverLate, m, 1) }

func (c *Client) addRule(f resp.Fault, m resp.Match, times int) *Late {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	late := &Late{client: c}
	c.rules = append(c.rules, resp.Rule[*Late]{Fault: f, Match: m, Times: times, Late: late})
	return late
}

// Late is a request that is delayed in the network.
type Late struct {
	client    *Client
	request   *request
	delivered bool
}

// Caught reports whether the client has sent a matching request.
func (l *Late) Caught() bool {
	l.client.world.mu.Lock()
	defer l.client.world.mu.Unlock()
	return l.request != nil
}

// Deliver passes the request to its node, even if the client has timed out. It fails the test if
// there is no such request or if it was delivered before.
func (l *Late) Deliver() {
	w := l.client.world
	w.t.Helper()
	w.mu.Lock()
	if l.request == nil || l.delivered {
		w.mu.Unlock()
		w.t.Fatalf("%s has no delayed request to deliver", l.client.name)
	}
	l.delivered = true
	l.client.recordFault("delayed " + l.request.name() + " arrives")
	l.request.conn.node.receive(l.request)
	w.mu.Unlock()
	synctest.Wait()
}

// Resume ends a pause. It has no effect on a client that is running or has crashed.
func (c *Client) Resume() { c.resume(Resumes) }

// Freeze suspends the client wherever it is, like a GC pause or SIGSTOP, until Thaw. Unlike in a
// real process, its timers still fire on time. Any request that they trigger is sent at the thaw,
// unless its dial or write timeout has passed.
func (c *Client) Freeze() { c.inject(Freezes, func() { c.paused = true }) }

// Thaw ends Freeze.
func (c *Client) Thaw() { c.resume(Thaws) }

// Crash kills the client. Its keys stay in Redis.
func (c *Client) Crash() { c.inject(Crashes, c.crash) }

// Partition breaks the client's connections and refuses new ones, until Heal.
func (c *Client) Partition() { c.inject("is partitioned", c.disconnect) }

// Heal ends Partition.
func (c *Client) Heal() { c.inject("reconnects", func() { c.partitioned = false }) }

// inject records a fault and applies it while holding the world's mutex.
func (c *Client) inject(text string, apply func()) {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	c.recordFault(text)
	apply()
}

func (c *Client) resume(text string) {
	var waiters []chan struct{}
	c.world.mu.Lock()
	if c.paused && !c.crashed {
		c.recordFault(text)
		waiters = c.unpause()
	}
	c.world.mu.Unlock()
	for _, waiter := range waiters { // one at a time, for a deterministic order
		close(waiter)
		synctest.Wait()
	}
	synctest.Wait()
}

// The methods below require the world's mutex.

// unpause returns the channels that the caller must close to wake the client's goroutines.
func (c *Client) unpause() []chan struct{} {
	waiters := c.waiters
	c.waiters = nil
	c.paused = false
	return waiters
}

// crash pauses the client for the rest of the scenario, because goroutines cannot be killed.
func (c *Client) crash() {
	c.crashed = true
	c.paused = true
	c.disconnect()
}

func (c *Client) disconnect() {
	c.partitioned = true
	for cn := range c.conns {
		cn.fail(io.EOF)
	}
}

func (c *Client) recordFault(text string) {
	c.world.record(Event{Kind: Fault, Client: c.name, Text: text})
}
