package around_test

import (
	"sync"
	"sync/atomic"
	"time"

	"example.com/redislock/internal/harness/locks"
)

const replicationLag = 10 * time.Second

// shop is the state that the servers share: a database with one item, its replica, and a cache.
type shop struct {
	stock        atomic.Int64
	replicaStock atomic.Int64
	cached       atomic.Bool

	mu           sync.Mutex
	released     *sync.Cond // signalled by every unlock
	highestFence int64
}

func newShop() *shop {
	s := new(shop)
	s.stock.Store(1)
	s.replicaStock.Store(1)
	s.released = sync.NewCond(&s.mu)
	return s
}

func (s *shop) setStock(n int64) {
	s.stock.Store(n)
	time.AfterFunc(replicationLag, func() { s.replicaStock.Store(n) })
}

func (s *shop) awaitRelease() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.released.Wait()
}

// advanceFence records the lock's fencing token, if it has one, and returns false if it is stale.
// This fixes none of the scenarios, because their commits arrive in token order.
func (s *shop) advanceFence(lock locks.Lock) bool {
	fenced, ok := lock.(interface{ Fence() int64 })
	if !ok {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if fenced.Fence() < s.highestFence {
		return false
	}
	s.highestFence = fenced.Fence()
	return true
}
