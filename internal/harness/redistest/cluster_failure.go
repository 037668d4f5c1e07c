package redistest

import (
	"fmt"
	"regexp"
	"slices"
)

// StartClusterOfThree is like [StartCluster], but adds a third primary with one slot, so that a
// majority remains when Primary fails.
func StartClusterOfThree(t T) *Cluster {
	t.Helper()
	return Config{}.startCluster(t, 2)
}

// failedNode matches the ID in a line of CLUSTER NODES that has the flag "fail".
var failedNode = regexp.MustCompile(`(?m)^(\w+) \S+ \S+,fail[, ]`)

// Fail crashes a node, and waits until all others have marked it as failed. That takes a majority
// of the primaries that have slots: see [StartClusterOfThree]. Replica does not take over yet.
func (c *Cluster) Fail(node *Server) {
	if node == c.Primary {
		c.Primary.awaitCaughtUp(c.Replica)
		c.Replica.do("CONFIG", "SET", "cluster-replica-no-failover", "yes")
	}
	id := node.clusterID()
	node.Crash()
	c.running = slices.DeleteFunc(c.running, func(s *Server) bool { return s == node })

	c.setNodeTimeout(shortNodeTimeout)
	for _, other := range c.running {
		other.await("the node is marked as failed", func() (bool, error) {
			return slices.Contains(other.failedIDs(), id), nil
		})
	}
	c.setNodeTimeout(longNodeTimeout)
}

func (c *Cluster) setNodeTimeout(milliseconds string) {
	for _, node := range c.running {
		node.do("CONFIG", "SET", "cluster-node-timeout", milliseconds)
	}
}

func (s *Server) failedIDs() (ids []string) {
	view := fmt.Sprint(s.do("CLUSTER", "NODES").Val())
	for _, match := range failedNode.FindAllStringSubmatch(view, -1) {
		ids = append(ids, match[1])
	}
	return ids
}

// AutomaticFailover lets Replica stand for election after [Cluster.Fail] has stopped Primary. It
// waits until all nodes know the result.
func (c *Cluster) AutomaticFailover() {
	c.Replica.do("CONFIG", "SET", "cluster-replica-no-failover", "no")
	for _, node := range c.running {
		node.awaitReply("cluster_slots_fail:0", "CLUSTER", "INFO")
		node.awaitReply("cluster_state:ok", "CLUSTER", "INFO")
	}
}
