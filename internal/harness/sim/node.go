package sim

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
)

// Node is an embedded Redis server whose keys expire on the world's clock.
type Node struct {
	world  *World
	name   string
	index  int // in World.nodes
	server *miniredis.Miniredis
	owners map[string]ownership // by key

	errorReply string // if set, the reply to every command
	writeError string // if set, the reply to every write in a script
	down       bool
	hung       bool
	backlog    []*request // received while hung
}

// AddNode adds a Redis server.
func (w *World) AddNode(name string) *Node {
	n := &Node{world: w, name: name, server: miniredis.NewMiniRedis(), owners: map[string]ownership{}}
	n.server.ClockTTL(true)
	// Dial starts the server without a socket. Requests then go directly to its dispatcher.
	c, err := n.server.Dial()
	if err != nil {
		w.t.Fatal(err)
	}
	_ = c.Close()

	w.mu.Lock()
	defer w.mu.Unlock()
	n.index = len(w.nodes)
	w.nodes = append(w.nodes, n)
	return n
}

// AddNodes adds independent Redis servers named N1, N2 and so on.
func (w *World) AddNodes(count int) []*Node {
	nodes := make([]*Node, count)
	for i := range nodes {
		nodes[i] = w.AddNode(fmt.Sprintf("N%d", i+1))
	}
	return nodes
}

// Keys returns the node's keys, sorted.
func (n *Node) Keys() []string { return n.server.Keys() }

// Value returns a key's value, or "" if it does not exist. It bypasses the network.
func (n *Node) Value(key string) string {
	value, _ := n.server.Get(key)
	return value
}

// TTL returns a key's remaining TTL: Forever if it has none, and 0 if the key does not exist.
func (n *Node) TTL(key string) time.Duration {
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	return n.ttl(key)
}

// ttl requires the world's mutex, so that no command runs between its two reads.
func (n *Node) ttl(key string) time.Duration {
	if !n.server.Exists(key) {
		return 0
	}
	if ttl := n.server.TTL(key); ttl > 0 {
		return ttl
	}
	return Forever
}

// outsider owns the keys that no simulated client has written.
const outsider = "outsider"

// Set writes a key directly, as another application would. A ttl of 0 means no TTL. If the value
// is a client's token, that client owns the key.
func (n *Node) Set(key, value string, ttl time.Duration) {
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	n.world.recordExpiries()
	n.server.Del(key)
	_ = n.server.Set(key, value)
	before := n.owners[key]
	after := ownership{client: cmp.Or(n.world.tokens.ownerOf(value), outsider), expires: Forever}
	if ttl > 0 {
		n.server.SetTTL(key, ttl)
		after.expires = n.world.Now() + ttl
	}
	n.owners[key] = after
	n.world.record(Event{
		Kind: Fault, Node: n.name, Key: key, Text: isSet,
		Before: before.client, After: after.client, TTL: n.ttl(key),
	})
}

// Delete removes a key directly, as an operator or an eviction would.
func (n *Node) Delete(key string) {
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	n.world.recordExpiries()
	n.server.Del(key)
	before := n.owners[key].client
	delete(n.owners, key)
	n.world.record(Event{Kind: Expire, Node: n.name, Key: key, Before: before, Text: "removed"})
}

// FailCommands makes the node answer every command with an error such as "LOADING", until Recover.
func (n *Node) FailCommands(message string) {
	n.inject("rejects commands: "+message, func() { n.errorReply = message })
}

// Recover ends FailCommands and FailScriptWrites.
func (n *Node) Recover() {
	n.inject("recovers", func() {
		n.errorReply = ""
		n.writeError = ""
	})
}

// FlushScripts empties the node's script cache.
func (n *Node) FlushScripts() { n.inject("loses its scripts", n.flushScripts) }

// Hang makes the node accept connections and requests without replying, until Resume.
func (n *Node) Hang() { n.inject("hangs", func() { n.hung = true }) }

// Resume ends Hang and executes the queued requests, including those that have timed out.
func (n *Node) Resume() {
	n.inject(Resumes, func() {
		n.hung = false
		for _, r := range n.backlog {
			n.receive(r)
		}
		n.backlog = nil
	})
}

// Crash breaks the node's connections and refuses new ones, until Restart.
func (n *Node) Crash() { n.inject("goes down", n.stop) }

// Restart stops the node if it is running, and starts it with its data. It loses its script cache
// and any queued requests.
func (n *Node) Restart() { n.inject("restarts with its data", n.restart) }

// RestartEmpty is Restart for a node without persistence: it also loses its keys.
func (n *Node) RestartEmpty() { n.inject(restartsEmpty, n.restartEmpty) }

// FailOver replaces the node with a replica that has received none of its keys, which is the worst
// case of asynchronous replication. Clients reconnect to it as they would through Sentinel.
func (n *Node) FailOver() { n.inject(failsOver, n.restartEmpty) }

// JumpClock moves the node's clock by d. A forward jump shortens every TTL.
func (n *Node) JumpClock(d time.Duration) {
	n.inject("clock jumps by "+d.String(), func() {
		for _, key := range n.server.Keys() {
			switch ttl := n.server.TTL(key); {
			case ttl == 0: // no TTL
			case ttl <= d:
				n.server.Del(key)
			default:
				n.server.SetTTL(key, ttl-d)
			}
		}
		for key, o := range n.owners {
			if o.expires != Forever {
				o.expires = max(o.expires-d, n.world.Now())
				n.owners[key] = o
			}
		}
	})
}

// inject records a fault and applies it while holding the world's mutex.
func (n *Node) inject(text string, apply func()) {
	n.world.mu.Lock()
	defer n.world.mu.Unlock()
	n.world.record(Event{Kind: Fault, Node: n.name, Text: text})
	apply()
}

func (n *Node) stop() {
	n.down = true
	n.hung = false
	n.backlog = nil
	for _, c := range n.world.clients {
		for cn := range c.conns {
			if cn.node == n {
				cn.fail(io.EOF)
			}
		}
	}
}

func (n *Node) restart() {
	n.stop()
	n.down = false
	n.flushScripts()
}

func (n *Node) flushScripts() {
	peer := server.NewPeer(bufio.NewWriter(io.Discard))
	n.server.Server().Dispatch(peer, []string{"SCRIPT", "FLUSH"})
}

func (n *Node) restartEmpty() {
	n.restart()
	n.server.FlushAll()
	clear(n.owners)
}
