package timeline

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/redislock/internal/harness/sim"
)

// row is one event, or several that a timeline shows together.
type row struct {
	sim.Event
	nodes     []string // every node on which the event happened
	multiNode bool     // clients acquire the event's key on several nodes, as in Redlock
	fenced    bool     // acquire scripts reply with a fencing counter
	violation bool
	enters    bool // the client enters the critical section as a result of this command
	hidden    bool // the row is not printed, but still ends the client's ┃
}

// repetition is the Kind of a row that replaces repeated commands.
const repetition sim.Kind = "repetition"

// rows condenses a history, so that a timeline fits on a screen. It never drops the event at which
// the checker found a violation.
func rows(h *sim.History, f sim.Finding) []row {
	var result []row
	multiNode := multiNodeKeys(h)
	fenced := slices.ContainsFunc(h.Events, func(e sim.Event) bool { return e.Text == "settle" })
	merged := make([]bool, len(h.Events))
	for i, e := range h.Events {
		violation := i == f.EventIndex
		if merged[i] || (!violation && isRedundant(h.Events[i:])) {
			continue
		}
		if len(result) > 0 {
			if last := &result[len(result)-1]; last.absorbs(e, h.Nodes) {
				last.violation = last.violation || violation
				last.enters = last.enters || e.Kind == sim.Enter
				continue
			}
		}
		r := row{
			Event:     e,
			nodes:     []string{e.Node},
			multiNode: multiNode[e.Key],
			fenced:    fenced,
			violation: violation,
			hidden:    !violation && leavesAndReleases(h.Events[i:]),
		}
		for _, j := range copiesOnOtherNodes(h.Events, i) {
			if merged[j] || slices.Contains(r.nodes, h.Events[j].Node) {
				continue
			}
			merged[j] = true
			r.nodes = append(r.nodes, h.Events[j].Node)
			r.violation = r.violation || j == f.EventIndex
		}
		result = append(result, r)
	}
	return collapseRepetitions(result)
}

// multiNodeKeys returns the keys that one client tries to acquire on more than one node.
func multiNodeKeys(h *sim.History) map[string]bool {
	type attempt struct{ client, key string }
	lastNode := map[attempt]string{}
	keys := map[string]bool{}
	for _, e := range h.Events {
		if e.Kind != sim.Command || e.Text != "acquire" {
			continue
		}
		id := attempt{e.Client, e.Key}
		if node, ok := lastNode[id]; ok && node != e.Node {
			keys[e.Key] = true
		}
		lastNode[id] = e.Node
	}
	return keys
}

// isRedundant reports whether the first event adds nothing to what follows it: a successful
// return, or a call such as TryLock whose effect is visible immediately. A renewal after Unlock is
// kept, because that call is itself the bug.
func isRedundant(events []sim.Event) bool {
	e := events[0]
	if e.Kind == sim.Return {
		return e.Outcome == sim.OK
	}
	if e.Kind != sim.Call || e.Text == sim.SendsRenewal || len(events) == 1 {
		return false
	}
	next := events[1]
	if !sameClientAndTime(e, next) {
		return false
	}
	return next.Kind == sim.Command || next.Kind == sim.Return ||
		strings.HasPrefix(next.Text, sim.Pauses)
}

// absorbs reports whether the next event needs no row of its own, because r shows a script's reply
// from every node and that says the same. For example, "EVAL acquire → busy" absorbs the return of
// a TryLock that reports a busy lock.
func (r row) absorbs(next sim.Event, allNodes []string) bool {
	_, isScript := scriptNames[r.Text]
	if !isScript || !sameClientAndTime(r.Event, next) || !slices.Equal(r.nodes, allNodes) {
		return false
	}
	switch next.Kind {
	case sim.Enter:
		return !r.enters && !r.multiNode // Collecting votes and entering are separate steps.
	case sim.Return:
		// StillBusy adds that the lock is stuck, which the reply does not show.
		return next.Outcome == sim.Failed && next.Text != sim.StillBusy
	case sim.Command:
		// Chapter 07's second round, which stores the fencing token, matters only if it fails.
		return next.Text == "settle" && next.Reply == "1"
	}
	return false
}

// leavesAndReleases reports whether the events begin with a client that finishes its work, calls
// Unlock and sends an atomic release, all at one instant.
func leavesAndReleases(events []sim.Event) bool {
	if len(events) < 3 {
		return false
	}
	leave, call, command := events[0], events[1], events[2]
	return leave.Kind == sim.Leave && call.Kind == sim.Call &&
		command.Kind == sim.Command && (command.Text == "release" || command.Text == "HDEL") &&
		sameClientAndTime(leave, command)
}

// copiesOnOtherNodes returns the indexes of later events that differ from events[i] only in node.
func copiesOnOtherNodes(events []sim.Event, i int) []int {
	e := events[i]
	if e.Kind != sim.Command && e.Kind != sim.Expire {
		return nil
	}
	var copies []int
	for j := i + 1; j < len(events) && events[j].RoundedAt() == e.RoundedAt(); j++ {
		if events[j].Node != e.Node && sameContent(e, events[j]) {
			copies = append(copies, j)
		}
	}
	return copies
}

// collapseRepetitions replaces three or more consecutive instants that have the same commands and
// replies, such as renewals, with the first of them and a count.
func collapseRepetitions(all []row) []row {
	var result []row
	instants := groupByTime(all)
	for len(instants) > 0 {
		count := 1
		for count < len(instants) && slices.EqualFunc(instants[0], instants[count], sameCommand) {
			count++
		}
		result = append(result, instants[0]...)
		if count < 3 {
			instants = instants[1:]
			continue
		}
		last := instants[count-1][0]
		result = append(result, row{Event: sim.Event{
			At:     last.At,
			Kind:   repetition,
			Client: last.Client,
			Text:   fmt.Sprintf("(%d more times)", count-1),
		}})
		instants = instants[count:]
	}
	return result
}

func groupByTime(all []row) [][]row {
	var groups [][]row
	for len(all) > 0 {
		n := 1
		for n < len(all) && all[n].RoundedAt() == all[0].RoundedAt() {
			n++
		}
		groups = append(groups, all[:n])
		all = all[n:]
	}
	return groups
}

// sameCommand reports whether b repeats a. The key's TTL may have run down in between.
func sameCommand(a, b row) bool {
	sameExpiry := a.After == b.After && (a.At+a.TTL-b.At-b.TTL).Abs() <= time.Millisecond
	return a.Kind == sim.Command && !a.violation && !b.violation &&
		slices.Equal(a.nodes, b.nodes) && sameAction(a.Event, b.Event) &&
		(a.KeyState() == b.KeyState() || sameExpiry)
}

func sameContent(a, b sim.Event) bool {
	return sameAction(a, b) && a.KeyState() == b.KeyState()
}

func sameAction(a, b sim.Event) bool {
	return a.Kind == b.Kind && a.Client == b.Client && a.Text == b.Text && a.Reply == b.Reply
}

func sameClientAndTime(a, b sim.Event) bool {
	return a.Client == b.Client && a.RoundedAt() == b.RoundedAt()
}
