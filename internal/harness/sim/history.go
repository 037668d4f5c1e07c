package sim

import (
	"slices"
	"time"
)

// History is everything that happened in a scenario, in order.
type History struct {
	Clients []string `json:"clients"`
	Nodes   []string `json:"nodes"`
	Events  []Event  `json:"events"`
}

// Record is the result of one scenario with one lock. Tests save it as JSON for the page generator.
type Record struct {
	Folder, Test, Lock string
	Finding            Finding
	History            *History
}

// Until returns the history up to and including a time, without clients that appear only later.
func (h *History) Until(at time.Duration) *History {
	prefix := &History{Nodes: h.Nodes}
	for _, e := range h.Events {
		if e.RoundedAt() > at {
			break
		}
		prefix.Events = append(prefix.Events, e)
		if e.Client != "" && !slices.Contains(prefix.Clients, e.Client) {
			prefix.Clients = append(prefix.Clients, e.Client)
		}
	}
	return prefix
}

// CommandTimes returns the times at which a node executed any command.
func (h *History) CommandTimes() []time.Duration {
	var times []time.Duration
	for _, e := range h.Events {
		if e.Kind == Command {
			times = append(times, e.At)
		}
	}
	return times
}

// Times returns the times at which a node executed the command with the given reply.
func (h *History) Times(command, reply string) []time.Duration {
	var times []time.Duration
	for _, e := range h.Events {
		if e.Kind == Command && e.Text == command && e.Reply == reply {
			times = append(times, e.At)
		}
	}
	return times
}

// EndsBlocked reports whether the last attempt found the lock busy although no running client was
// in the critical section. That is normal until a crashed holder's key expires, but a scenario
// that stops there has not shown that the lock recovers.
func (h *History) EndsBlocked() bool {
	c := newChecker(h)
	c.run()
	return c.blocked
}

// Contended reports whether two clients ever competed for the same lock. A scenario without
// contention proves nothing about it.
func (h *History) Contended() bool {
	holders := map[clientKey]bool{}
	for _, e := range h.Events {
		switch e.Kind {
		case Enter:
			for other := range holders {
				if other.key == e.Key && other.client != e.Client {
					return true
				}
			}
			holders[clientKey{e.Client, e.Key}] = true
		case Leave:
			delete(holders, clientKey{e.Client, e.Key})
		case Command:
			if e.Before != "" && e.Before != e.Client {
				return true
			}
		}
	}
	return false
}
