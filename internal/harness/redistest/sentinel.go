package redistest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

const (
	masterName     = "locks"
	sentinelCount  = 3
	sentinelQuorum = 2
)

// Group is a primary, its replica, and three Sentinels that monitor them.
//
// To lose an acknowledged write deterministically, call CutReplication, write, and call FailOver.
type Group struct {
	Primary, Replica *Server
	Sentinels        []*Server

	t           T
	primaryPort int   // where the replica and the Sentinels reach the primary
	link        *Link // in front of the primary, in a partitionable group
}

// StartGroup starts a group and waits until it is ready for a failover.
func StartGroup(t T) *Group {
	t.Helper()
	return Config{}.StartGroup(t)
}

// StartGroup is like the function [StartGroup].
func (c Config) StartGroup(t T) *Group {
	t.Helper()
	primary := c.Start(t)
	g := &Group{t: t, Primary: primary, primaryPort: primary.port}
	g.start()
	return g
}

// StartPartitionableGroup starts a group that supports [Group.PartitionPrimary].
func StartPartitionableGroup(t T) *Group {
	t.Helper()
	primary := Start(t)
	link := NewLink(t, primary.Addr())
	g := &Group{t: t, Primary: primary, primaryPort: link.port, link: link}
	g.start()
	return g
}

// Options returns the options of a client that finds the primary through the Sentinels.
func (g *Group) Options() *redis.FailoverOptions {
	opts := &redis.FailoverOptions{MasterName: masterName, TLSConfig: g.Primary.config.TLSConfig()}
	for _, s := range g.Sentinels {
		opts.SentinelAddrs = append(opts.SentinelAddrs, s.Addr())
	}
	return opts
}

// Client returns a new client with those options. It is closed when the test ends.
func (g *Group) Client(t T) *redis.Client {
	c := redis.NewFailoverClient(g.Options())
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// CutReplication pauses the replica and closes its connection, so later writes never reach it.
// Pausing alone is not enough: the writes would wait in the socket buffer.
func (g *Group) CutReplication() {
	g.t.Helper()
	g.Replica.Hang()
	g.Primary.do("CLIENT", "KILL", "TYPE", "replica")
	g.Primary.awaitReply("connected_slaves:0", "INFO", "replication")
}

// FailOver kills the primary, resumes the replica if it is paused, and waits for its promotion.
func (g *Group) FailOver() {
	g.t.Helper()
	g.detectFailuresQuickly()
	g.Primary.Crash()
	g.Replica.Resume()
	g.AwaitPromotion()
}

// PlannedFailover is FailOver without data loss: it first blocks writes and lets the replica
// catch up. SENTINEL FAILOVER would not do, because the old primary keeps accepting writes.
func (g *Group) PlannedFailover() {
	g.t.Helper()
	g.blockWrites()
	g.FailOver()
}

// HangPrimaryAndSentinel pauses the primary and the first Sentinel, as if they shared a machine,
// and waits for the replica's promotion. Like PlannedFailover, it loses no writes.
func (g *Group) HangPrimaryAndSentinel() {
	g.t.Helper()
	g.blockWrites()
	g.Sentinels[0].Hang()
	g.Primary.Hang()
	// Only one Sentinel starts a failover. If both did, their votes could split again and again.
	g.Sentinels[1].do("SENTINEL", "SET", masterName, "quorum", 1, "down-after-milliseconds", 2000)
	g.awaitPromotion(g.Sentinels[1:])
}

// blockWrites makes the primary hold back writes, and waits until the replica has caught up.
func (g *Group) blockWrites() {
	g.t.Helper()
	const pause = 2 * waitTimeout // outlasts the wait for the replica
	g.Primary.do("CLIENT", "PAUSE", pause.Milliseconds(), "WRITE")
	g.Primary.awaitCaughtUp(g.Replica)
}

// PartitionPrimary separates the primary from the replica, the Sentinels and clients made by
// g.Client. Clients made by g.Primary.Client can still reach it.
func (g *Group) PartitionPrimary() {
	g.t.Helper()
	g.detectFailuresQuickly()
	g.link.Partition()
}

// AwaitPromotion waits until the replica is the primary and a quorum of Sentinels reports that.
func (g *Group) AwaitPromotion() {
	g.t.Helper()
	g.awaitPromotion(g.Sentinels)
}

func (g *Group) awaitPromotion(sentinels []*Server) {
	g.t.Helper()
	g.Replica.awaitReply("role:master", "INFO", "replication")
	g.Replica.await("the Sentinels announce the new primary", func() (bool, error) {
		agreeing := 0
		for _, s := range sentinels {
			hostPort, _ := s.do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", masterName).StringSlice()
			if len(hostPort) == 2 && hostPort[1] == strconv.Itoa(g.Replica.port) {
				agreeing++
			}
		}
		return agreeing >= sentinelQuorum, nil
	})
}

// detectFailuresQuickly shortens the Sentinels' timeout. It starts out long so that a busy
// machine does not cause an unwanted failover.
func (g *Group) detectFailuresQuickly() {
	g.t.Helper()
	for _, s := range g.Sentinels {
		s.do("SENTINEL", "SET", masterName, "down-after-milliseconds", 500)
	}
}

// start adds the replica and the Sentinels to the running primary.
func (g *Group) start() {
	g.t.Helper()
	g.Replica = g.Primary.config.with(replicaOf(g.primaryPort)...).Start(g.t)
	g.Primary.awaitReplication(g.Replica)
	for range sentinelCount {
		g.Sentinels = append(g.Sentinels, g.startSentinel())
	}
	for _, s := range g.Sentinels {
		s.awaitReply(fmt.Sprintf("slaves=1,sentinels=%d", sentinelCount), "INFO", "sentinel")
	}
}

// sentinelConfig returns the configuration file of a Sentinel.
func (g *Group) sentinelConfig() string {
	lines := []string{
		fmt.Sprintf("sentinel monitor %s 127.0.0.1 %d %d",
			masterName, g.primaryPort, sentinelQuorum),
		// Long, until detectFailuresQuickly shortens it.
		fmt.Sprintf("sentinel down-after-milliseconds %s 60000", masterName),
		// Short, because after a split vote the Sentinels wait twice this long to retry.
		fmt.Sprintf("sentinel failover-timeout %s 2000", masterName),
	}
	lines = append(lines, g.Primary.config.SentinelConfig...)
	return strings.Join(lines, "\n") + "\n"
}

func (g *Group) startSentinel() *Server {
	g.t.Helper()
	s := g.Primary.config.newServer(g.t)
	s.sentinelFile = filepath.Join(s.dir, "sentinel.conf")
	if err := os.WriteFile(s.sentinelFile, []byte(g.sentinelConfig()), 0o600); err != nil {
		g.t.Fatalf("redistest: %v", err)
	}
	s.startOnFreePort()

	// Speed up discovery. Before Redis 7 this command fails, which only costs time.
	s.Client(g.t).Do(context.Background(), "SENTINEL", "DEBUG",
		"publish-period", 100, "ask-period", 100, "info-period", 500, "tilt-period", 1000)
	return s
}
