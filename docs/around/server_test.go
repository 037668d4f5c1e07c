package around_test

import (
	"context"
	"fmt"
	"sync"
	"time"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/story"
)

// server is an application server. Its exported methods are the steps available to a handler.
type server struct {
	*story.Actor
	shop    *shop
	ownItem string // an item that no other server sells

	lock     locks.Lock // nil until acquired
	inTx     bool
	snapshot *int64 // the stock at the transaction's first query; nil until then
	lastRead int64
}

// TryLock makes one attempt and reports whether it acquired the lock.
func (s *server) TryLock(name string) bool {
	acquired := s.acquire(name)
	time.Sleep(time.Second)
	return acquired
}

// Lock waits for the lock. It retries only after a release, which keeps the timeline short.
func (s *server) Lock(name string) {
	for !s.acquire(name) {
		s.shop.awaitRelease()
		time.Sleep(time.Second / 2) // events at the same virtual instant have no order
	}
	time.Sleep(time.Second)
}

func (s *server) acquire(name string) bool {
	lock, err := s.Locker.TryLock(context.Background(), name, story.TTL)
	if err != nil {
		return false
	}
	s.lock = lock
	s.Record(sim.Event{Kind: sim.Enter, Key: "lock:" + name})
	return true
}

// Unlock releases the lock, if it was acquired.
func (s *server) Unlock() {
	if s.lock == nil {
		return
	}
	key := "lock:" + s.lock.Key()
	s.Record(sim.Event{Kind: sim.Leave, Key: key})
	s.Record(sim.Event{Kind: sim.Call, Key: key, Text: "Unlock"})
	err := s.lock.Unlock(context.Background())
	s.Returned(key, err)
	s.shop.released.Broadcast()
	time.Sleep(time.Second)
}

// Begin starts a transaction. As in PostgreSQL's REPEATABLE READ, it has no snapshot yet.
func (s *server) Begin() {
	s.inTx = true
	s.snapshot = nil
	s.step("BEGIN")
}

// takeSnapshot is part of every query. Only the first one in a transaction has an effect.
func (s *server) takeSnapshot() {
	if s.inTx && s.snapshot == nil {
		stock := s.shop.stock.Load()
		s.snapshot = &stock
	}
}

// QueryCustomer runs a query that has nothing to do with the stock.
func (s *server) QueryCustomer() {
	s.takeSnapshot()
	s.step("queries the customer")
}

// Read reads the stock from the transaction's snapshot or, outside one, from the primary.
func (s *server) Read() {
	s.takeSnapshot()
	s.lastRead = s.shop.stock.Load()
	if s.inTx {
		s.lastRead = *s.snapshot
	}
	s.step(fmt.Sprintf("reads stock = %d", s.lastRead))
}

// ReadReplica reads the stock from the lagging replica.
func (s *server) ReadReplica() {
	s.lastRead = s.shop.replicaStock.Load()
	s.step(fmt.Sprintf("reads stock = %d", s.lastRead))
}

// Write decrements the stock that was read, unless it is zero. Others see it after Commit.
func (s *server) Write() {
	if s.lastRead > 0 {
		s.step(fmt.Sprintf("writes stock = %d", s.lastRead-1))
	}
}

// Commit makes the sale visible.
func (s *server) Commit() {
	if s.lastRead == 0 {
		return // sold out
	}
	time.Sleep(2 * time.Second)
	if !s.shop.advanceFence(s.lock) {
		s.step("stale write rejected")
		return
	}
	s.shop.setStock(s.lastRead - 1)
	recordEffect(s.Actor, "sold", "COMMIT")
	time.Sleep(time.Second)
}

// Sell runs the whole transaction.
func (s *server) Sell() {
	s.Begin()
	s.Read()
	s.Write()
	s.Commit()
}

// SellOwnItem makes a sale that conflicts with no other server's.
func (s *server) SellOwnItem() { s.step("sells a " + s.ownItem) }

// FillCache rebuilds the cache entry.
func (s *server) FillCache() {
	s.shop.cached.Store(true)
	recordEffect(s.Actor, "filled", "fills the cache")
	time.Sleep(time.Second)
}

// CheckCache reports whether the cache entry exists.
func (s *server) CheckCache() bool {
	if s.shop.cached.Load() {
		s.step("cache hit")
		return true
	}
	s.step("cache miss")
	return false
}

// Go runs work in a goroutine and returns a function that waits for it.
func (s *server) Go(work func()) (wait func()) {
	var wg sync.WaitGroup
	wg.Go(func() {
		time.Sleep(time.Second / 4) // order its events after the caller's next step
		work()
	})
	return wg.Wait
}

func (s *server) step(text string) {
	recordStep(s.Actor, text)
	time.Sleep(time.Second)
}
