package judge

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/sim"
)

// slowNode is just within the 10 ms in which a healthy node replies.
const slowNode = 9 * time.Millisecond

func (l lock) cleanupRequirements() []requirement {
	return []requirement{
		{"A failed Acquire removes its keys in an outage", l.rollsBackInOutage},
		{"A failed Acquire removes its keys even if it saw no vote", l.rollsBackWithoutVotes},
		{"A failed Acquire removes its keys after a late reply", l.rollsBackWhenLate},
		{"A failed Acquire removes its keys even if ctx is cancelled", l.rollsBackAfterCancel},
		{"A rollback never overtakes the acquire that it undoes, even if ctx is cancelled",
			l.rollsBackInOrder},
		{"Release never overtakes the acquire on a slow node", l.releasesInOrder},
		{"A lost acquire is not resent after the rollback", l.stopsResending},
	}
}

func (l lock) rollsBackInOutage(tr *trial) {
	tr.suspect("Acquire skips the rollback after an error from broadcast, or rolls back only if " +
		"it has votes. A broadcast that fails may return none, although a node has set the key.")
	nodes := tr.useNodes(3)
	nodes[1].FailCommands(outageReply)
	nodes[2].FailCommands(outageReply)
	h := tr.a.newHold()
	l.acquire(tr, h).expectFailure("two of the three nodes failed")
	tr.expectNoKeys(nodes, h)
}

func (l lock) rollsBackWithoutVotes(tr *trial) {
	tr.suspect("Acquire skips the rollback if it has no vote, but a node that did not reply in " +
		"time may have set the key.")
	nodes := tr.useNodes(3)
	tr.occupy(2)
	h := tr.a.newHold()
	var delayed atomic.Bool
	delayVote := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		err := next(ctx, cmd)
		if nodes[2].Value(key) == h.token && !delayed.Swap(true) {
			tr.a.note("gets that vote too late")
			time.Sleep(time.Second)
		}
		return err
	}
	tr.a.nodes[2].AddHook(sim.HookFunc(delayVote))
	l.acquire(tr, h).expectFailure("B has two of the three nodes")
	tr.expectNoKeys(nodes, h)
}

// acquireAndCancel starts an Acquire, and cancels its ctx before a slow node can reply.
func (l lock) acquireAndCancel(tr *trial, h *hold) *call {
	ctx, cancel := context.WithCancel(tr.ctx)
	defer cancel()
	c := l.acquireWith(ctx, tr, h)
	tr.sleep(time.Millisecond)
	h.client.note("cancels ctx")
	return c
}

func (l lock) rollsBackAfterCancel(tr *trial) {
	tr.suspect("go-redis sends nothing on a cancelled context. Roll back with " +
		"context.WithoutCancel(ctx).")
	nodes := tr.useNodes(3)
	for _, rdb := range tr.b.nodes[1:] { // Node 1 is free, so even a serial broadcast sets a key.
		tr.set(rdb, tr.b.newHold())
	}
	tr.delayReplies(tr.a, slowNode)
	h := tr.a.newHold()
	l.acquireAndCancel(tr, h).expectFailure("B has two of the three nodes")
	tr.expectNoKeys(nodes, h)
}

// delayRequest holds back A's request at the fault position, if A sends it within slowNode. The
// returned function waits until then, and delivers it.
func (tr *trial) delayRequest() (deliver func()) {
	until := tr.world.Now() + slowNode
	var over atomic.Bool
	isTarget := tr.faultTarget()
	request := tr.a.DeliverLate(func(args []string) bool { return !over.Load() && isTarget(args) })
	return func() {
		tr.world.AdvanceTo(until)
		over.Store(true)
		if request.Caught() {
			request.Deliver()
		}
	}
}

func (l lock) rollsBackWhenLate(tr *trial) {
	tr.suspect("Acquire returns errLateReply without rolling back.")
	tr.useNodes(1)
	h := tr.a.newHold()
	h.ttl = 10 * time.Millisecond // The delayed request sets a key that outlives the deadline.
	deliver := tr.delayRequest()
	c := l.acquire(tr, h)
	deliver()
	if !c.within(callTimeout).ok {
		tr.sleep(time.Millisecond)
		tr.expectTTL(tr.node, 0)
	}
}

func (l lock) rollsBackInOrder(tr *trial) {
	tr.suspect("broadcast stops waiting when ctx is cancelled, or once the result is known. The " +
		"release then reaches a slow node first, and the late acquire leaves a key. Wait for " +
		"every node, on a timeout derived from context.WithoutCancel(ctx).")
	nodes := tr.useNodes(3)
	tr.occupy(2)
	deliver := tr.delayRequest()
	h := tr.a.newHold()
	c := l.acquireAndCancel(tr, h)
	deliver()
	c.expectFailure("B has two of the three nodes")
	tr.expectNoKeys(nodes, h)
}

func (l lock) releasesInOrder(tr *trial) {
	tr.suspect("broadcast returns as soon as it has a quorum. The release then reaches a slow " +
		"node first, and the late acquire leaves a key. Wait for every node.")
	nodes := tr.useNodes(3)
	deliver := tr.delayRequest()
	h := tr.a.newHold()
	c := tr.start(tr.a, "Acquire, Release", func() (bool, error) {
		if acquired, err := l.acquireFunc(tr.ctx, h); !acquired {
			return false, err
		}
		return l.releaseFunc(tr.ctx, h)
	})
	deliver()
	c.expect(true, "all nodes are free and healthy")
	tr.expectNoKeys(nodes, h)
}

func (l lock) stopsResending(tr *trial) {
	tr.suspect("A request's context is still live after broadcast has stopped waiting, so " +
		"go-redis resends the request, or your own code does. Put nodeTimeout on that context.")
	const readTimeout = 5 * time.Second
	nodes := tr.connectNodes(3, func(opts *redis.Options) { opts.ReadTimeout = readTimeout })
	other := tr.b.newHold()
	for i := 1; i < len(nodes); i++ {
		tr.set(tr.b.nodes[i], other)
		tr.a.nodes[i].AddHook(sim.Delay(time.Millisecond))
	}
	tr.a.DeliverLate(anyCommand) // The first request goes to the free node, and never arrives.
	h := tr.a.newHold()
	l.acquire(tr, h).expectFailure("B has two of the three nodes")
	tr.sleep(2 * readTimeout)
	tr.expectNoKeys(nodes, h)
}
