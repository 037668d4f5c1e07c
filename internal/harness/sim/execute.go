package sim

// This file executes requests on a node and tracks who owns each key. All of it requires the
// world's mutex.

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/alicebob/miniredis/v2/proto"

	"example.com/redislock/internal/harness/resp"
)

// ownership says which client wrote a key's current value, and when the key expires.
type ownership struct {
	client  string
	expires time.Duration // Forever if the key has no TTL
}

func (n *Node) receive(r *request) {
	switch {
	case n.down:
		r.conn.fail(io.EOF)
	case n.hung:
		n.backlog = append(n.backlog, r)
	case resp.IsSetup(r.args):
		r.conn.deliver(n.dispatch(r))
	case r.loseReply:
		n.execute(r)
		r.conn.fail(io.EOF)
	default:
		r.conn.deliver(n.execute(r))
	}
}

// execute runs a command, records it, and returns the RESP reply.
func (n *Node) execute(r *request) string {
	n.world.recordExpiries()
	client, key := r.client.name, r.key()
	oldOwner := n.owners[key].client
	oldContent := n.content(key)
	reply := n.dispatch(r)
	n.updateOwner(key, client, oldContent)

	e := Event{
		Kind:   Command,
		Client: client,
		Node:   n.name,
		Key:    key,
		Text:   n.world.formatCommand(client, r.args),
		Reply:  n.world.tokens.replace(client, formatReply(reply)),
		Before: oldOwner,
		After:  n.owners[key].client,
		TTL:    n.ttl(key),
		Late:   r.delay,
	}
	if r.loseReply {
		e.Reply += LostSuffix
	}
	n.world.record(e)
	return reply
}

// dispatch passes a request to miniredis and returns the RESP reply.
func (n *Node) dispatch(r *request) (reply string) {
	if n.errorReply != "" && !resp.IsSetup(r.args) {
		return proto.Error(n.errorReply)
	}
	if r.name() == "SUBSCRIBE" {
		return n.subscribe(r)
	}
	hook := n.scriptHook(r)
	n.server.Server().SetPreHook(hook)
	defer n.server.Server().SetPreHook(nil)
	if r.client.OnScript != nil && strings.HasPrefix(strings.ToUpper(r.args[0]), "EVAL") {
		finishTrace := n.traceScript(r, hook)
		defer func() { finishTrace(reply) }()
	}
	r.conn.peerOutput.Reset()
	n.server.Server().Dispatch(r.conn.peer, r.args)
	r.conn.peer.Flush()
	return normalizeScriptError(r.conn.peerOutput.String())
}

// updateOwner runs after a client's command. A client that creates or changes a key becomes its
// owner, unless it wrote another client's token, as the fair lock does in a handoff.
func (n *Node) updateOwner(key, client, oldContent string) {
	ttl := n.ttl(key)
	if ttl == 0 {
		delete(n.owners, key)
		return
	}
	o := ownership{client: n.owners[key].client, expires: Forever}
	if content := n.content(key); o.client == "" || content != oldContent {
		o.client = cmp.Or(n.world.tokens.ownerOf(content), client)
	}
	if ttl != Forever {
		o.expires = n.world.Now() + ttl
	}
	n.owners[key] = o
}

// content returns the value of a string or hash key as comparable text.
func (n *Node) content(key string) string {
	if n.server.Type(key) != "hash" {
		return n.Value(key)
	}
	fields, _ := n.server.HKeys(key)
	for i, field := range fields {
		fields[i] = field + ": " + n.server.HGet(key, field)
	}
	return strings.Join(fields, ", ")
}

// removeExpired forgets the owners of expired keys and returns their Expire events, sorted by key.
func (n *Node) removeExpired(now time.Duration) []Event {
	var events []Event
	for _, key := range slices.Sorted(maps.Keys(n.owners)) {
		o := n.owners[key]
		if o.expires == Forever || o.expires > now {
			continue
		}
		delete(n.owners, key)
		events = append(events, Event{
			At: o.expires, Kind: Expire, Node: n.name, Key: key, Before: o.client, Text: "expired",
		})
	}
	return events
}

// nextExpiry returns the time at which the next key expires on any of the nodes, or 0.
func nextExpiry(nodes ...*Node) time.Duration {
	var next time.Duration
	for _, n := range nodes {
		for _, o := range n.owners {
			if o.expires > n.world.Now() && (next == 0 || o.expires < next) {
				next = o.expires
			}
		}
	}
	return next
}
