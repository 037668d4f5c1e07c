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

	t             T
	sentinels     []*redis.SentinelClient
	sentinelAddrs []string
	primaryPort   int   // where the replica and the Sentinels reach the primary
	link          *Link // in front of the primary, in a partitionable group
}

// StartGroup starts a group and waits until it is ready for a failover. The args are the
// primary's, as for [Start].
func StartGroup(t T, args ...string) *Group {
	t.Helper()
	primary := Start(t, args...)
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
	return &redis.FailoverOptions{MasterName: masterName, SentinelAddrs: g.sentinelAddrs}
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
	const pause = 2 * waitTimeout // outlasts the wait for the replica
	g.Primary.do("CLIENT", "PAUSE", pause.Milliseconds(), "WRITE")
	g.Primary.awaitCaughtUp(g.Replica)
	g.FailOver()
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
	g.Replica.awaitReply("role:master", "INFO", "replication")
	g.Replica.await("the Sentinels announce the new primary", func() (bool, error) {
		agreeing := 0
		for _, s := range g.sentinels {
			hostPort := s.GetMasterAddrByName(context.Background(), masterName).Val()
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
	for _, s := range g.sentinels {
		err := s.Set(context.Background(), masterName, "down-after-milliseconds", "500").Err()
		if err != nil {
			g.t.Fatalf("redistest: configure a Sentinel: %v", err)
		}
	}
}

// start adds the replica and the Sentinels to the running primary.
func (g *Group) start() {
	g.t.Helper()
	g.Replica = Start(g.t, replicaOf(g.primaryPort)...)
	g.Primary.awaitReplication(g.Replica)
	for range sentinelCount {
		if err := onFreePort(g.startSentinel); err != nil {
			g.t.Fatalf("redistest: start a Sentinel: %v", err)
		}
	}
	for _, s := range g.sentinels {
		g.Primary.await("the Sentinels know each other and the replica", func() (bool, error) {
			state, err := s.Master(context.Background(), masterName).Result()
			knowsPeers := state["num-other-sentinels"] == strconv.Itoa(sentinelCount-1)
			return knowsPeers && state["num-slaves"] == "1", err
		})
	}
}

// sentinelConfig returns the configuration file of a Sentinel that listens on port.
func (g *Group) sentinelConfig(port int) string {
	lines := []string{
		fmt.Sprintf("port %d", port),
		"bind 127.0.0.1",
		fmt.Sprintf("sentinel monitor %s 127.0.0.1 %d %d",
			masterName, g.primaryPort, sentinelQuorum),
		// Long, until detectFailuresQuickly shortens it.
		fmt.Sprintf("sentinel down-after-milliseconds %s 60000", masterName),
		// Short, because after a split vote the Sentinels wait twice this long to retry.
		fmt.Sprintf("sentinel failover-timeout %s 2000", masterName),
	}
	return strings.Join(lines, "\n") + "\n"
}

func (g *Group) startSentinel(port int) error {
	dir := g.t.TempDir()
	file := filepath.Join(dir, "sentinel.conf")
	if err := os.WriteFile(file, []byte(g.sentinelConfig(port)), 0o600); err != nil {
		return err
	}
	p, err := launch(g.t, g.Primary.path, dir, []string{file, "--sentinel"})
	if err != nil {
		return err
	}
	if err := p.awaitOutput("+monitor master"); err != nil {
		return err
	}
	c := redis.NewSentinelClient(&redis.Options{Addr: loopback(port)})
	g.t.Cleanup(func() { _ = c.Close() })
	g.sentinels = append(g.sentinels, c)
	g.sentinelAddrs = append(g.sentinelAddrs, loopback(port))

	// Speed up discovery. Before Redis 7 this command fails, which only costs time.
	ctx := context.Background()
	_ = c.Process(ctx, redis.NewCmd(ctx, "SENTINEL", "DEBUG",
		"publish-period", 100, "ask-period", 100, "info-period", 500, "tilt-period", 1000))
	return nil
}
