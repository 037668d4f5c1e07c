package judge

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

// grant is the underlying type of Grant, which the solution declares in its own package.
type grant = struct {
	Fence    int64
	Deadline time.Time
}

// Lock07 is a lock with fencing tokens, and a storage that checks them. The lock is judged on one
// node.
type Lock07[Grant ~grant] struct {
	Acquire func(ctx context.Context, nodes []redis.UniversalClient, key, token string,
		ttl time.Duration) (Grant, bool, error)
	Read func(ctx context.Context, storage redis.UniversalClient, name string,
		fence int64) (string, error)
	Write func(ctx context.Context, storage redis.UniversalClient, name, value string,
		fence int64) (bool, error)
}

func (s Lock07[Grant]) requirements() []requirement {
	l := lock{acquireFunc: func(ctx context.Context, h *hold) (bool, error) {
		nodes := []redis.UniversalClient{h.client.rdb}
		g, acquired, err := s.Acquire(ctx, nodes, h.key, h.token, h.ttl)
		h.fence = grant(g).Fence
		h.deadline = grant(g).Deadline
		return acquired, err
	}}
	data := storage{readFunc: s.Read, writeFunc: s.Write}
	// An Acquire that checks its deadline fails after any long pause, which hides a wrong order.
	// Eviction takes no time.
	evictions := []requirement{
		{"A later holder gets a higher fence, even if the lock is lost before a command",
			l.ordersDespiteEarlyEviction},
		{"A later holder gets a higher fence, even if the lock is lost before a reply",
			l.ordersDespiteLateEviction},
	}
	return slices.Concat(
		l.fenceRequirements(),
		evictions,
		l.resendRequirements(),
		[]requirement{
			{"A resent Acquire also gets a higher fence", l.ordersDespiteLostReply},
			l.rejectedWriteRequirement(),
		},
		l.deadlineRequirements(),
		data.requirements(),
		[]requirement{
			{"Write rejects a fence of 0, even for a new name", data.rejectsZero},
			{"The storage never forgets a value or a fence", data.neverForgets},
			{"The storage tells apart fences of 16 digits that differ by one", data.keepsAllDigits},
		},
	)
}

func (l lock) fenceRequirements() []requirement {
	return slices.Concat(l.acquireRequirements(), []requirement{
		l.crashRequirement(),
		{"Every holder gets a positive fence, higher than all earlier ones", l.fenceIncreases},
		{"A later holder gets a higher fence, even if a client pauses before a command",
			l.ordersDespitePausedRequest},
		{"A later holder gets a higher fence, even if a client pauses before a reply",
			l.ordersDespitePausedReply},
	})
}

func (tr *trial) expectFenceOrder(earlier, later *hold) {
	if later.fence <= earlier.fence {
		tr.fail("%s acquired the lock after %s, but its fence %d is not higher than %d.",
			later.client.Name(), earlier.client.Name(), later.fence, earlier.fence)
	}
}

func (l lock) fenceIncreases(tr *trial) {
	tr.suspect("Acquire stores another value than the token in the lock's key.")
	first := l.mustAcquire(tr, tr.a)
	tr.expectHolder(tr.node, first)
	tr.suspect("Acquire does not return the counter's new value, resets the counter, or returns " +
		"the clock's reading without storing it in the counter. INCR a second key, which all " +
		"holders share.")
	if first.fence <= 0 {
		tr.fail("The first fence is %d; want a positive number.", first.fence)
	}
	tr.node.Delete(key) // No time passes, so a timestamp would repeat.
	second := l.mustAcquire(tr, tr.b)
	tr.expectFenceOrder(first, second)

	tr.suspect("The counter has a TTL, or does not grow with every holder.")
	tr.sleep(1000 * time.Hour)
	tr.expectFenceOrder(second, l.mustAcquire(tr, tr.a))
}

func (l lock) ordersDespiteLostReply(tr *trial) {
	tr.suspect("When the script finds its own token, it returns a constant. It must return the " +
		"counter.")
	earlier := l.mustAcquire(tr, tr.b)
	tr.node.Delete(key)
	h := tr.a.newHold()
	if !l.acquireWithLostReply(tr, h) {
		return
	}
	tr.expectFenceOrder(earlier, h)
	tr.node.Delete(key)
	tr.expectFenceOrder(h, l.mustAcquire(tr, tr.b))
}

func (l lock) ordersDespitePausedRequest(tr *trial) {
	tr.a.PauseBefore(tr.faultTarget())
	l.overtakePausedAcquire(tr, func() { tr.sleep(ttl + time.Second) })
}

func (l lock) ordersDespitePausedReply(tr *trial) {
	tr.a.PauseAfter(tr.faultTarget())
	l.overtakePausedAcquire(tr, func() { tr.sleep(ttl + time.Second) })
}

func (l lock) ordersDespiteEarlyEviction(tr *trial) {
	tr.a.PauseBefore(tr.faultTarget())
	l.overtakePausedAcquire(tr, func() { tr.node.Delete(key) })
}

func (l lock) ordersDespiteLateEviction(tr *trial) {
	tr.a.PauseAfter(tr.faultTarget())
	l.overtakePausedAcquire(tr, func() { tr.node.Delete(key) })
}

// overtakePausedAcquire lets B acquire the lock and lose it again while A is paused in Acquire.
func (l lock) overtakePausedAcquire(tr *trial, loseKey func()) {
	tr.suspect("The fence is issued after the lock is acquired, by a second command or in Go. " +
		"INCR the counter in the script that sets the key. A second command that raises the " +
		"counter must be a script, and check the token.")
	holdA := tr.a.newHold()
	paused := l.acquire(tr, holdA)
	loseKey()
	holdB := l.mustAcquire(tr, tr.b)
	loseKey()
	tr.a.Resume()
	if !paused.within(callTimeout).ok { // After such a pause, an error is as correct as "busy".
		tr.suspect("A failed Acquire takes back its increment. The counter must never go back.")
		loseKey()
		tr.expectFenceOrder(holdB, l.mustAcquire(tr, tr.a))
		return
	}
	if tr.node.Value(key) == holdA.token {
		tr.expectFenceOrder(holdB, holdA)
	} else {
		tr.expectFenceOrder(holdA, holdB)
	}
}
