package judge

import (
	"context"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/sim"
)

// Chapter06 is Redlock.
type Chapter06 struct {
	Acquire func(ctx context.Context, nodes []*redis.Client, key, token string,
		ttl time.Duration) (time.Time, bool)
	Release func(ctx context.Context, nodes []*redis.Client, key, token string)
}

func (s Chapter06) requirements() []requirement {
	return []requirement{
		{"Acquire succeeds on a majority of the nodes", s.acquiresOnMajority},
		{"Half of the nodes are not a majority", s.failsOnHalf},
		{"Nodes that are down count against the quorum", s.failsOnMinority},
		{"Release deletes the holder's keys and no others", s.releases},
		{"Release is atomic", s.releasesAtomically},
		{"Hung nodes block neither Acquire nor Release", s.toleratesHungNodes},
		{"A failed Acquire removes its keys", s.rollsBack},
		{"The deadline allows for elapsed time and clock drift", s.computesDeadline},
		{"Acquire fails if its deadline has already passed", s.failsAfterDeadline},
	}
}

// useNodes grows the trial to count nodes and connects both clients to all of them.
func (tr *trial) useNodes(count int) []*sim.Node {
	for n := 2; n <= count; n++ {
		tr.world.AddNode(strconv.Itoa(n))
	}
	honourDeadlines := func(opts *redis.Options) { opts.ContextTimeoutEnabled = true }
	for _, c := range []*client{tr.a, tr.b} {
		for _, node := range tr.world.Nodes() {
			c.nodes = append(c.nodes, c.Connect(node, c.configure, honourDeadlines).(*redis.Client))
		}
	}
	return tr.world.Nodes()
}

// occupy lets B set the key on the first count nodes.
func (tr *trial) occupy(count int) *hold {
	h := tr.b.newHold()
	for _, rdb := range tr.b.nodes[:count] {
		tr.set(rdb, h)
	}
	return h
}

// expectNoKeys allows a second for requests in the background, then looks for keys of h.
func (tr *trial) expectNoKeys(nodes []*sim.Node, h *hold) {
	tr.sleep(time.Second)
	for _, node := range nodes {
		if node.Value(key) == h.token {
			tr.fail("A left a key behind, which blocks that node until it expires.")
		}
	}
}

func (s Chapter06) acquire(tr *trial, h *hold) *call {
	return tr.start(h.client, "Acquire", func() (acquired bool, _ error) {
		h.deadline, acquired = s.Acquire(tr.ctx, h.client.nodes, h.key, h.token, h.ttl)
		return acquired, nil
	})
}

func (s Chapter06) release(tr *trial, h *hold) *call {
	return tr.start(h.client, "Release", func() (bool, error) {
		s.Release(tr.ctx, h.client.nodes, h.key, h.token)
		return true, nil
	})
}

func (s Chapter06) acquiresOnMajority(tr *trial) {
	nodes := tr.useNodes(3)
	other := tr.occupy(1)
	h := tr.a.newHold()
	h.ttl = 2500 * time.Millisecond
	s.acquire(tr, h).expect(true, "two of the three nodes are free")
	if nodes[0].Value(key) != other.token {
		tr.fail("A overwrote B's key on node 1.")
	}
	tr.expectTTL(nodes[0], other.ttl)
	for _, node := range nodes[1:] {
		tr.expectHolder(node, h)
		tr.expectTTL(node, h.ttl)
	}
}

func (s Chapter06) failsOnHalf(tr *trial) {
	tr.useNodes(4)
	tr.occupy(2)
	s.acquire(tr, tr.a.newHold()).expect(false, "B has two of the four nodes")
}

func (s Chapter06) failsOnMinority(tr *trial) {
	for _, node := range tr.useNodes(5)[2:] {
		node.Crash()
	}
	s.acquire(tr, tr.a.newHold()).expect(false, "only two of the five nodes are up")
}

func (s Chapter06) releases(tr *trial) {
	nodes := tr.useNodes(5)
	other := tr.occupy(1)
	h := tr.a.newHold()
	s.acquire(tr, h).expect(true, "four of the five nodes are free")
	tr.sleep(time.Second)
	s.release(tr, h).result()
	tr.expectNoKeys(nodes, h)
	if nodes[0].Value(key) != other.token {
		tr.fail("A's Release deleted B's key on node 1.")
	}
}

func (s Chapter06) releasesAtomically(tr *trial) {
	tr.useNodes(1)
	h := tr.a.newHold()
	s.acquire(tr, h).expect(true, "the only node is free")
	tr.a.PauseBefore(tr.faultTarget())
	paused := s.release(tr, h)
	tr.node.Delete(key)
	next := tr.occupy(1)
	tr.a.Resume()
	paused.result()
	tr.expectHolder(tr.node, next)
}

func (s Chapter06) toleratesHungNodes(tr *trial) {
	const limit = time.Second + time.Millisecond // A timeout of exactly one second passes.
	nodes := tr.useNodes(5)
	nodes[0].Hang()
	nodes[1].Hang()
	h := tr.a.newHold()
	s.acquire(tr, h).within(limit).expect(true, "three of the five nodes are healthy")
	tr.sleep(time.Second)
	s.release(tr, h).within(limit)
	tr.expectNoKeys(nodes, h)

	nodes[2].Hang()
	h = tr.a.newHold()
	s.acquire(tr, h).within(limit).expect(false, "only two of the five nodes are healthy")
}

func (s Chapter06) rollsBack(tr *trial) {
	nodes := tr.useNodes(5)
	other := tr.occupy(2)
	nodes[2].Hang() // uses up the timeout, so the rollback needs a new one

	// Only the first round, to four nodes, loses a reply: the rollback itself is best effort.
	if tr.faultPosition <= 4 {
		tr.a.LoseReply(tr.faultTarget(), 1)
	}
	h := tr.a.newHold()
	s.acquire(tr, h).expect(false, "only two of the five nodes can grant the lock")
	tr.expectNoKeys(nodes, h)
	for _, node := range nodes[:2] {
		if node.Value(key) != other.token {
			tr.fail("A's rollback deleted B's key.")
		}
	}
}

func (s Chapter06) computesDeadline(tr *trial) {
	tr.useNodes(3)
	tr.delayReplies(tr.a, 9*time.Millisecond)
	h := tr.a.newHold()
	start := time.Now()
	s.acquire(tr, h).expect(true, "all nodes are free")
	validity := h.deadline.Sub(start).Round(time.Millisecond)
	if limit := ttl - ttl/100; validity > limit {
		tr.fail("The deadline is %v after the first request; want at most %v, the TTL minus 1%%.",
			validity, limit)
	}
	if validity < ttl/2 {
		tr.fail("The deadline leaves the holder less than half of the TTL.")
	}
}

func (s Chapter06) failsAfterDeadline(tr *trial) {
	tr.useNodes(3)
	tr.delayReplies(tr.a, 9*time.Millisecond)
	h := tr.a.newHold()
	h.ttl = 8 * time.Millisecond
	s.acquire(tr, h).expect(false, "the keys expired before the replies arrived")
}
