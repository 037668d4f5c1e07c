package redistest

import (
	"fmt"
	"strconv"

	"github.com/redis/go-redis/v9"
)

// lastSlot is the highest hash slot of a Redis Cluster.
const lastSlot = 16383

// Values of cluster-node-timeout, in milliseconds.
const (
	longNodeTimeout  = "60000" // no failover on a busy machine
	shortNodeTimeout = "500"
)

// Cluster is a Redis Cluster of two primaries and a replica. One primary serves nearly all slots,
// so a test knows where its keys are. It needs Redis 7 or later.
type Cluster struct {
	Primary *Server // serves every slot but the last
	Replica *Server // replicates Primary
	Target  *Server // serves the last slot, and receives migrated slots

	running []*Server // all nodes, except those that Fail has stopped
}

// StartCluster starts a cluster and waits until all nodes agree on its layout.
func StartCluster(t T) *Cluster {
	t.Helper()
	return Config{}.StartCluster(t)
}

// StartCluster is like the function [StartCluster].
func (c Config) StartCluster(t T) *Cluster {
	t.Helper()
	return c.startCluster(t, 1)
}

// startCluster starts Primary, Replica, and further primaries with one of the last slots each.
func (c Config) startCluster(t T, furtherPrimaries int) *Cluster {
	t.Helper()
	NeedVersion(t, "7", "cluster-port")
	var nodes []*Server
	for range 2 + furtherPrimaries {
		nodes = append(nodes, c.startClusterNode(t, nodes))
	}
	cluster := &Cluster{Primary: nodes[0], Replica: nodes[1], Target: nodes[2], running: nodes}
	cluster.Primary.do("CLUSTER", "ADDSLOTSRANGE", 0, lastSlot-furtherPrimaries)
	for i, node := range nodes[2:] {
		node.do("CLUSTER", "ADDSLOTS", lastSlot-i)
	}

	primaryID := cluster.Primary.clusterID()
	cluster.Replica.awaitReply(primaryID, "CLUSTER", "NODES")
	cluster.Replica.do("CLUSTER", "REPLICATE", primaryID)
	for _, node := range nodes {
		node.awaitReply("slave "+primaryID, "CLUSTER", "NODES")
		node.awaitReply("cluster_state:ok", "CLUSTER", "INFO")
	}
	cluster.Primary.awaitReplication(cluster.Replica)
	return cluster
}

// startClusterNode starts a primary without slots, and introduces it to the other nodes.
func (c Config) startClusterNode(t T, others []*Server) *Server {
	t.Helper()
	busPort, err := freePort() // the default, port+10000, may belong to another process
	if err != nil {
		t.Fatalf("redistest: %v", err)
	}
	node := c.with(
		"--cluster-enabled", "yes", "--cluster-port", strconv.Itoa(busPort),
		"--cluster-node-timeout", longNodeTimeout,
	).Start(t)
	node.do("CLUSTER", "SET-CONFIG-EPOCH", len(others)+1) // distinct, to avoid an epoch collision
	for _, other := range others {
		other.do("CLUSTER", "MEET", "127.0.0.1", node.port, busPort)
	}
	return node
}

// Client returns a new client that starts from Primary. It is closed when the test ends.
func (c *Cluster) Client(t T) *redis.ClusterClient {
	return NewClusterClient(t, &redis.ClusterOptions{Addrs: []string{c.Primary.Addr()}})
}

// AddTarget adds a primary without slots, as when a cluster grows, and makes it the Target.
func (c *Cluster) AddTarget() {
	c.Target = c.Primary.config.startClusterNode(c.Primary.t, c.running)
	for _, other := range c.running {
		other.awaitReply(c.Target.clusterID(), "CLUSTER", "NODES")
	}
	c.Target.awaitReply("cluster_state:ok", "CLUSTER", "INFO")
	c.running = append(c.running, c.Target)
}

func (s *Server) clusterID() string { return fmt.Sprint(s.do("CLUSTER", "MYID").Val()) }

// PlannedFailover promotes Replica with CLUSTER FAILOVER, which loses no writes.
func (c *Cluster) PlannedFailover() {
	c.Replica.do("CLUSTER", "FAILOVER")
	c.Replica.awaitReply("role:master", "INFO", "replication")
}

// BeginMigration starts to move the slot of key from Primary to Target. Until FinishMigration,
// commands on that slot may be answered with ASK or TRYAGAIN.
func (c *Cluster) BeginMigration(key string) {
	slot := c.Primary.do("CLUSTER", "KEYSLOT", key).Val()
	c.Target.do("CLUSTER", "SETSLOT", slot, "IMPORTING", c.Primary.clusterID())
	c.Primary.do("CLUSTER", "SETSLOT", slot, "MIGRATING", c.Target.clusterID())
}

// FinishMigration moves the keys in the slot of key one at a time, assigns the slot to Target,
// and returns the number of keys moved.
func (c *Cluster) FinishMigration(key string) (moved int) {
	slot := c.Primary.do("CLUSTER", "KEYSLOT", key).Val()
	c.Primary.await("the slot is empty", func() (bool, error) {
		const batchSize = 100
		keys, err := c.Primary.do("CLUSTER", "GETKEYSINSLOT", slot, batchSize).StringSlice()
		for _, k := range keys {
			if c.MigrateKey(k) {
				moved++
			}
		}
		return len(keys) == 0, err
	})
	targetID := c.Target.clusterID()
	c.Target.do("CLUSTER", "SETSLOT", slot, "NODE", targetID)
	c.Primary.do("CLUSTER", "SETSLOT", slot, "NODE", targetID)
	return moved
}

// MigrateKey moves one key of a migrating slot to Target. It returns false if the key is missing.
func (c *Cluster) MigrateKey(key string) bool {
	const database = 0
	timeout := waitTimeout.Milliseconds()
	return c.Primary.do("MIGRATE", "127.0.0.1", c.Target.port, key, database, timeout).Val() == "OK"
}
