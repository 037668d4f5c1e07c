package timeline

import (
	"strings"
	"time"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/term"
)

const key = "lock:x"

// history builds a single-node history. Each letter of clients is one client.
func history(clients string, events ...sim.Event) *sim.History {
	return &sim.History{Clients: strings.Split(clients, ""), Nodes: []string{"Redis"}, Events: events}
}

func render(h *sim.History) string { return Render(h, sim.Check(h), term.NoColour) }

func at(second float64, e sim.Event) sim.Event {
	e.At = time.Duration(second * float64(time.Second))
	return e
}

func on(node string, e sim.Event) sim.Event {
	e.Node = node
	return e
}

// command returns a command that changes the key's owner from before to after.
func command(client, text, reply, before, after string) sim.Event {
	return sim.Event{
		Kind: sim.Command, Client: client, Node: "Redis", Key: key, Text: text, Reply: reply,
		Before: before, After: after, TTL: 30 * time.Second,
	}
}

func enter(client string) sim.Event { return sim.Event{Kind: sim.Enter, Client: client, Key: key} }

func leave(client string) sim.Event { return sim.Event{Kind: sim.Leave, Client: client, Key: key} }

func call(client, text string) sim.Event {
	return sim.Event{Kind: sim.Call, Client: client, Key: key, Text: text}
}

func busy(client string) sim.Event {
	return sim.Event{Kind: sim.Return, Client: client, Key: key, Outcome: sim.Failed, Text: sim.Busy}
}

func fault(client, text string) sim.Event {
	return sim.Event{Kind: sim.Fault, Client: client, Text: text}
}
