package judge

import (
	"context"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"
)

// Chapter07 is a lock with fencing tokens, and a storage that checks them.
type Chapter07 struct {
	Acquire func(ctx context.Context, rdb *redis.Client, key, token string,
		ttl time.Duration) (int64, bool, error)
	Read func(ctx context.Context, storage *redis.Client, key string,
		fence int64) (string, error)
	Write func(ctx context.Context, storage *redis.Client, key, value string,
		fence int64) (bool, error)
}

func (s Chapter07) requirements() []requirement {
	l := lock{acquireFunc: func(ctx context.Context, h *hold) (acquired bool, err error) {
		h.fence, acquired, err = s.Acquire(ctx, h.client.rdb, h.key, h.token, h.ttl)
		return acquired, err
	}}
	return slices.Concat(l.acquireRequirements(), []requirement{
		{"A crash never leaves a key without a TTL", l.survivesCrash},
		{"Every holder gets a higher fencing token", l.fenceIncreases},
		{"A pause before a command cannot reorder the tokens", l.ordersDespitePausedRequest},
		{"A pause before a reply cannot reorder the tokens", l.ordersDespitePausedReply},
		{"The current holder can read and write repeatedly", s.storesValues},
		{"Write rejects a token lower than an earlier Write's", s.rejectsAfterWrite},
		{"Write rejects a token lower than an earlier Read's", s.rejectsAfterRead},
		{"A stale Read never lowers the highest token", s.keepsHighestToken},
		{"Write is atomic", s.writesAtomically},
		{"No stale write slips in during a Read", s.readsAtomically},
		{"Read and Write return storage errors", s.returnsErrors},
	})
}

func (tr *trial) expectFenceOrder(earlier, later *hold) {
	if later.fence <= earlier.fence {
		tr.fail("%s acquired the lock after %s, but its fencing token %d is not higher than %d.",
			later.client.Name(), earlier.client.Name(), later.fence, earlier.fence)
	}
}

func (l lock) fenceIncreases(tr *trial) {
	first := l.mustAcquire(tr, tr.a)
	tr.expectHolder(tr.node, first)
	if first.fence <= 0 {
		tr.fail("The first fencing token is %d; want a positive number.", first.fence)
	}
	tr.node.Delete(key) // No time passes, so a timestamp would repeat.
	second := l.mustAcquire(tr, tr.b)
	tr.expectFenceOrder(first, second)

	tr.sleep(1000 * time.Hour) // A counter with a TTL would expire.
	tr.expectFenceOrder(second, l.mustAcquire(tr, tr.a))
}

func (l lock) ordersDespitePausedRequest(tr *trial) {
	tr.a.PauseBefore(tr.faultTarget())
	l.overtakePausedAcquire(tr)
}

func (l lock) ordersDespitePausedReply(tr *trial) {
	tr.a.PauseAfter(tr.faultTarget())
	l.overtakePausedAcquire(tr)
}

// overtakePausedAcquire lets B hold the lock for a whole lease while A is paused in Acquire.
func (l lock) overtakePausedAcquire(tr *trial) {
	holdA := tr.a.newHold()
	paused := l.acquire(tr, holdA)
	tr.sleep(ttl + time.Second)
	holdB := l.mustAcquire(tr, tr.b)
	tr.sleep(ttl + time.Second)
	tr.a.Resume()
	if !paused.result() {
		return
	}
	if tr.node.Value(key) == holdA.token {
		tr.expectFenceOrder(holdB, holdA)
	} else {
		tr.expectFenceOrder(holdA, holdB)
	}
}
