package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// state returns a canonical description of everything that can affect the rest of a schedule, so
// that the search can merge schedules with equal states.
//
// A goroutine's state cannot be inspected. The programs are deterministic, so what a client has
// observed determines it. Clients are interchangeable, so their descriptions are anonymized and
// sorted. So are nodes: the state is the smallest description over all ways to number them.
func (s *scheduler) state() string {
	checker := newLeaseChecker(s.world.History())
	checker.run()

	s.lockAll()
	defer s.unlockAll()
	var descriptions []string
	for _, numbers := range numberings(s.world.nodes) {
		descriptions = append(descriptions, s.describe(checker, numbers))
	}
	return fmt.Sprintf("%v %v %d\n%s",
		s.world.Now(), s.budget, checker.lastFence, slices.Min(descriptions))
}

// numbering maps each node's name to a number, starting at 1.
type numbering map[string]int

// numberings returns every permutation of the nodes.
func numberings(nodes []*Node) []numbering {
	if len(nodes) == 0 {
		return []numbering{{}}
	}
	var all []numbering
	for i, last := range nodes {
		for _, numbers := range numberings(slices.Concat(nodes[:i], nodes[i+1:])) {
			numbers[last.name] = len(nodes)
			all = append(all, numbers)
		}
	}
	return all
}

// describe returns one line per client, and a last line for what belongs to no client.
func (s *scheduler) describe(checker *checker, numbers numbering) string {
	keysByOwner, shared := s.describeNodes(numbers)
	var lines []string
	for _, p := range s.processes {
		c := p.Client
		facts := slices.Concat(
			s.describeObserved(c, numbers),
			s.describePending(c, numbers),
			[]string{checker.clientState(c.name, s.world.Now())},
			keysByOwner[c.name],
		)
		lines = append(lines, s.anonymize(c, strings.Join(facts, "; ")))
	}
	for _, r := range s.world.resources {
		shared = append(shared, fmt.Sprintf("%s: %d", r.name, r.value))
	}
	shared = append(shared, keysByOwner[outsider]...)
	lines = append(lines, strings.Join(shared, "; "))

	s.nameReferencedClients(lines)
	slices.Sort(lines[:len(s.processes)])
	return strings.Join(lines, "\n")
}

// anonymize removes a client's name from the labels of its own tokens.
func (s *scheduler) anonymize(c *Client, text string) string {
	pairs := []string{c.name + "'s token", "own token"}
	for _, other := range s.world.clients {
		if other != c { // Match these too, so that "A's token" is not found in "BA's token".
			pairs = append(pairs, other.name+"'s token", other.name+"'s token")
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// nameReferencedClients prefixes a client's line with its name if another line mentions its token.
// Such a client is no longer interchangeable.
func (s *scheduler) nameReferencedClients(lines []string) {
	for i, p := range s.processes {
		for j, line := range lines {
			if i != j && strings.Contains(line, p.Client.name+"'s token") {
				lines[i] = p.Client.name + ": " + lines[i]
				break
			}
		}
	}
}

// describeObserved lists a client's events by node, ignoring the order between nodes. It includes
// send times, from which a lock computes its deadline.
func (s *scheduler) describeObserved(c *Client, numbers numbering) []string {
	if c.crashed {
		return []string{"crashed"}
	}
	if s.finished[c] && len(s.pendingOf(c)) == 0 {
		return []string{"finished"}
	}
	var events []Event
	for _, e := range s.world.events {
		nodeFault := e.Kind == Fault && e.Client == "" // observable as a broken connection
		if e.Client == c.name || nodeFault {
			events = append(events, e)
		}
	}
	slices.SortStableFunc(events, func(a, b Event) int { return numbers[a.Node] - numbers[b.Node] })
	facts := make([]string, len(events))
	for i, e := range events {
		facts[i] = fmt.Sprintf("%v %v %d %s %s %s",
			e.At-e.Late, e.At, numbers[e.Node], e.Key, e.Text, e.Reply)
	}
	return facts
}

// describePending lists a client's pending requests with their send times, because the client may
// have timed out on an older one.
func (s *scheduler) describePending(c *Client, numbers numbering) []string {
	var facts []string
	for _, p := range s.pendingOf(c) {
		node := 0
		if !p.isWork() {
			node = numbers[p.conn.node.name]
		}
		facts = append(facts, fmt.Sprintf("at %d: %s %s since %v",
			node, s.world.formatCommand(c.name, p.args), p.key(), p.sent))
	}
	slices.Sort(facts)
	return facts
}

// describeNodes lists the keys of each owner. shared has the other keys, such as fencing counters,
// and the nodes that are down.
func (s *scheduler) describeNodes(numbers numbering) (byOwner map[string][]string, shared []string) {
	byOwner = map[string][]string{}
	nodes := slices.Clone(s.world.nodes)
	slices.SortFunc(nodes, func(a, b *Node) int { return numbers[a.name] - numbers[b.name] })
	for _, n := range nodes {
		for _, key := range n.server.Keys() {
			o, owned := n.owners[key]
			if !owned {
				o.expires = s.world.Now() + n.ttl(key)
			}
			// A hash's fields can be random tokens, so sort them by their labels.
			fields := strings.Split(s.world.tokens.replace(o.client, n.content(key)), ", ")
			slices.Sort(fields)
			value := strings.Join(fields, ", ")
			fact := fmt.Sprintf("%d %s = %s until %v", numbers[n.name], key, value, o.expires)
			if owned {
				byOwner[o.client] = append(byOwner[o.client], fact)
			} else {
				shared = append(shared, fact)
			}
		}
		if n.down {
			shared = append(shared, fmt.Sprintf("%d is down", numbers[n.name]))
		}
	}
	return byOwner, shared
}

// clientState describes the facts about one client that can affect a later verdict.
func (c *checker) clientState(client string, now time.Duration) string {
	var facts []string
	for id, s := range c.sections {
		if id.client == client && s.leaseValid(now) {
			facts = append(facts, fmt.Sprintf("holds %s x%d until %v", id.key, s.depth, s.leaseEnd))
		}
	}
	for resource, write := range c.lastWrite {
		if write.client == client {
			facts = append(facts, "wrote "+resource)
		}
		if c.isStale(client, resource) {
			facts = append(facts, "missed a write to "+resource)
		}
	}
	slices.Sort(facts)
	return strings.Join(facts, ", ")
}
