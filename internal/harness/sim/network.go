package sim

import (
	"io"
	"os"
	"strings"
	"time"

	"example.com/redislock/internal/harness/resp"
)

// nodeLatency orders requests that are sent to several nodes at the same instant. The values, in
// nanoseconds, are primes far enough apart that a few round trips to different nodes never tie.
var nodeLatency = []time.Duration{5, 31, 211, 1511, 10007}

// settleTime covers all the round trips of one call, and is too short to show in a timeline.
const settleTime = 100 * time.Microsecond

// request is a command in flight from a client to a node.
type request struct {
	client    *Client
	conn      *conn // nil for the pseudo-request of Client.Work
	args      []string
	loseReply bool

	// In an exploration: when the request reached the gate, and how long it waited there.
	sent, delay time.Duration
}

func (r *request) name() string { return resp.Name(r.args) }

func (r *request) isWork() bool { return r.conn == nil }

// key returns the command's first key, or "".
func (r *request) key() string {
	i := 1
	if strings.EqualFold(r.args[0], "EVAL") || strings.EqualFold(r.args[0], "EVALSHA") {
		i = 3 // after the script and the number of keys
	}
	if i >= len(r.args) {
		return ""
	}
	return r.args[i]
}

// send takes a request to its node, subject to the client's fault rules. It runs inside go-redis's
// call of Write, and blocks while the client is paused.
func (c *Client) send(r *request) error {
	if !resp.IsSetup(r.args) {
		c.waitWhilePaused()
		if r.conn.writeTimedOut() {
			return os.ErrDeadlineExceeded
		}
		c.world.mu.Lock()
		c.pauseIfRule(resp.PauseBefore, "before", r)
		c.world.mu.Unlock()
		c.waitWhilePaused()
		c.world.waitAtGate(r)
	}
	if latency := c.world.latency(r.conn.node); latency > 0 {
		time.Sleep(latency)
	}
	c.transmit(r)
	c.waitWhilePaused()
	return nil
}

// latency is zero if there is only one node, or if an exploration decides the order.
func (w *World) latency(n *Node) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.gate != nil || len(w.nodes) == 1 {
		return 0
	}
	return nodeLatency[min(n.index, len(nodeLatency)-1)]
}

// transmit drops, delays or delivers a request, and applies the faults that follow its execution.
func (c *Client) transmit(r *request) {
	c.world.mu.Lock()
	defer c.world.mu.Unlock()
	if r.conn.err != nil || c.world.ended {
		return
	}
	if resp.IsSetup(r.args) {
		r.conn.node.receive(r)
		return
	}
	if c.consumeRule(resp.LoseRequest, r) {
		c.recordFault(r.name() + " is lost")
		r.conn.fail(io.EOF)
		return
	}
	if late := resp.ConsumeRule(c.rules, r.args, resp.DeliverLate).Late; late != nil {
		c.recordFault(r.name() + " is delayed")
		late.request = r
		return
	}
	if !r.loseReply {
		r.loseReply = c.consumeRule(resp.LoseReply, r)
	}
	r.conn.node.receive(r)
	c.pauseIfRule(resp.PauseAfter, "after", r)
	if c.consumeRule(resp.CrashAfter, r) {
		c.recordFault(Crashes)
		c.crash()
	}
}

// consumeRule reports whether a rule injects the fault into r, and counts that use.
func (c *Client) consumeRule(f resp.Fault, r *request) bool {
	return resp.ConsumeRule(c.rules, r.args, f).Fault == f
}

func (c *Client) pauseIfRule(f resp.Fault, when string, r *request) {
	if !c.world.ended && c.consumeRule(f, r) {
		c.recordFault(Pauses + " " + when + " " + r.name())
		c.paused = true
	}
}
