package monitor

import (
	"maps"
	"slices"
	"strings"
)

// clusterNode is what one reply to CLUSTER NODES says about a node.
type clusterNode struct {
	id        string
	myself    bool // the node gave the reply
	primary   bool
	down      bool
	hasSlots  bool
	importing bool // the node that gave the reply is migrating a slot to it
}

// parseClusterNodes parses lines of this form:
//
//	<id> <address> <flags> <primary> <ping> <pong> <epoch> <link> <slot> <slot>...
func parseClusterNodes(reply string) []clusterNode {
	const flagsField, firstSlotField = 2, 8
	var nodes []clusterNode
	for line := range strings.Lines(reply) {
		fields := strings.Fields(line)
		if len(fields) < firstSlotField {
			continue
		}
		id, flags := fields[0], strings.Split(fields[flagsField], ",")
		has := func(flag string) bool { return slices.Contains(flags, flag) }
		nodes = append(nodes, clusterNode{
			id:        id,
			myself:    has("myself"),
			primary:   has("master"),
			down:      has("fail") || has("fail?") || has("noaddr"),
			hasSlots:  len(fields) > firstSlotField,
			importing: strings.Contains(reply, "->-"+id+"]"),
		})
	}
	return nodes
}

// retired reports whether the node is down and the cluster does not need it, as after a failover.
func (n clusterNode) retired() bool { return n.down && !n.hasSlots && !n.importing }

// coverage compares the nodes that an audit has scanned with the primaries that they know of.
type coverage struct {
	scanned   map[string]bool      // by ID
	unscanned map[clusterNode]bool // has several entries for a node if the replies disagree
}

func newCoverage() *coverage {
	return &coverage{scanned: map[string]bool{}, unscanned: map[clusterNode]bool{}}
}

// add records that a node has been scanned, given its reply to CLUSTER NODES.
func (c *coverage) add(reply string) {
	for _, node := range parseClusterNodes(reply) {
		switch {
		case node.myself:
			c.scanned[node.id] = true
		case node.primary || node.importing:
			c.unscanned[node] = true
		}
	}
	maps.DeleteFunc(c.unscanned, func(node clusterNode, _ bool) bool { return c.scanned[node.id] })
}

// onlyRetiredLeft reports whether some primaries are unscanned, and all of those are retired.
func (c *coverage) onlyRetiredLeft() bool {
	for node := range c.unscanned {
		if !node.retired() {
			return false
		}
	}
	return len(c.unscanned) > 0
}

// gaps describes the primaries that may have keys, but that go-redis has not visited.
func (c *coverage) gaps() []string {
	var gaps []string
	for node := range c.unscanned {
		switch {
		case node.down && !node.retired():
			gaps = append(gaps, "node "+node.id+" is down, but owns or imports a slot")
		case node.importing: // a client that uses CLUSTER SLOTS does not know it yet
			gaps = append(gaps, "node "+node.id+" is importing its first slot; "+
				"scanning it needs go-redis v9.24.1 and +cluster|shards")
		}
	}
	return gaps
}
