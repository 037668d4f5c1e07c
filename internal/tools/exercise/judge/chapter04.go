package judge

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// Chapter04 is a watchdog.
type Chapter04 struct {
	Renew func(ctx context.Context, rdb *redis.Client, key, token string,
		ttl time.Duration) (bool, error)
	Watch func(ctx context.Context, rdb *redis.Client, key, token string,
		start time.Time, ttl time.Duration) context.Context
}

func (s Chapter04) requirements() []requirement {
	return []requirement{
		{"Renew resets the holder's TTL", s.resetsTTL},
		{"Renew does not recreate an expired key", s.reportsExpiry},
		{"Renew leaves another client's lock unchanged", s.respectsHolder},
		{"Renew is atomic", s.renewsAtomically},
		{"Renew returns Redis errors", s.returnsErrors},
		{"Watch keeps the lock for longer than its TTL", s.keepsLock},
		{"Watch stops renewing when ctx is cancelled", s.stopsRenewing},
		{"Watch survives a short outage", s.survivesOutage},
		{"Watch cancels the context when the lock is lost", s.cancelsOnLoss},
		{"Watch cancels in time when renewals fail", s.cancelsDuringOutage},
		{"Watch cancels in time when Redis hangs", s.cancelsDuringHang},
		{"The first deadline counts from start", s.countsFromStart},
		{"Later deadlines count from when the renewal was sent", s.countsFromSend},
	}
}

func (Chapter04) acquire(tr *trial, c *client) *hold {
	h := c.newHold()
	tr.set(c.rdb, h)
	return h
}

func (s Chapter04) renew(tr *trial, h *hold) *call {
	return tr.start(h.client, "Renew", func() (bool, error) {
		return s.Renew(tr.ctx, h.client.rdb, h.key, h.token, h.ttl)
	})
}

func (s Chapter04) resetsTTL(tr *trial) {
	h := s.acquire(tr, tr.a)
	tr.sleep(ttl / 2)
	h.ttl = 40500 * time.Millisecond
	s.renew(tr, h).expect(true, "A holds the lock")
	tr.expectTTL(tr.node, h.ttl)
	tr.expectHolder(tr.node, h)
}

func (s Chapter04) reportsExpiry(tr *trial) {
	h := s.acquire(tr, tr.a)
	tr.sleep(ttl + time.Second)
	s.renew(tr, h).expect(false, "the key has expired")
	tr.expectTTL(tr.node, 0)
}

func (s Chapter04) respectsHolder(tr *trial) {
	old := s.acquire(tr, tr.a)
	tr.sleep(ttl + time.Second)
	current := s.acquire(tr, tr.b)
	tr.sleep(ttl / 2)
	s.renew(tr, old).expect(false, "B holds the lock")
	tr.expectHolder(tr.node, current)
	tr.expectTTL(tr.node, ttl/2)
}

func (s Chapter04) renewsAtomically(tr *trial) {
	old := s.acquire(tr, tr.a)
	tr.a.PauseBefore(tr.faultTarget())
	paused := s.renew(tr, old)
	tr.sleep(ttl + time.Second)
	current := s.acquire(tr, tr.b)
	tr.sleep(ttl / 2)
	tr.a.Resume()
	paused.result()
	tr.expectHolder(tr.node, current)
	if tr.node.TTL(key) > ttl/2 {
		tr.fail("A's Renew extended B's lock. The check and the renewal must be atomic.")
	}
}

func (s Chapter04) returnsErrors(tr *trial) {
	h := s.acquire(tr, tr.a)
	tr.a.PauseBefore(tr.faultTarget())
	tr.expectOutageError(s.renew(tr, h))
}
