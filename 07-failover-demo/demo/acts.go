package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/redistest"
)

// act is a fault that is injected into a sale, and its documented effect on each lock.
type act struct {
	id, name, title string

	ttl          time.Duration
	sentinel     bool // the first node is a primary with a replica, managed by Sentinel
	needsRedis   bool // embedded servers cannot simulate the fault
	needsSIGSTOP bool // a worker is paused with SIGSTOP
	firstWorker  role
	inject       func(context.Context, *sale) error

	// The expected outcomes, as chapter numbers.
	oversells []string
	fences    []string // the storage rejects a stale write
	aborts    []string // the holder is told that its lease is lost
}

const (
	longTTL   = 30 * time.Second // outlasts the act, so only the fault can end a lease
	mediumTTL = 5 * time.Second  // outlasts the outage, yet bounds the wait for a leftover key
	shortTTL  = 1500 * time.Millisecond
)

var acts = []act{
	{
		id: "1", name: "no fault", title: "no fault",
		ttl:       longTTL,
		inject:    noFault,
		oversells: []string{"00"},
	},
	{
		id: "2", name: "failover", title: "the primary crashes; Sentinel promotes a stale replica",
		ttl:         longTTL,
		sentinel:    true,
		needsRedis:  true,
		firstWorker: workUntilGoAhead,
		inject:      failOver,
		oversells:   []string{"01", "02", "03", "04", "05"},
	},
	{
		id: "3", name: "restarts", title: "up to two nodes crash and restart with their data",
		ttl:         mediumTTL,
		firstWorker: workUntilGoAhead,
		inject:      restartNodes,
	},
	{
		id: "4", name: "paused holder", title: "the holder pauses past its TTL, then writes",
		ttl:          shortTTL,
		needsSIGSTOP: true,
		firstWorker:  waitBeforeWrite,
		inject:       pauseHolder,
		oversells:    []string{"01", "02", "03", "04", "05", "06"},
		fences:       []string{"07"},
	},
	{
		id: "5", name: "hung Redis", title: "one Redis node hangs for twice the TTL",
		ttl:         shortTTL,
		needsRedis:  true,
		firstWorker: workUntilGoAhead,
		inject:      hangRedis,
		oversells:   []string{"01", "02", "03"},
		aborts:      []string{"04", "05"},
	},
}

func findAct(id string) (act, bool) {
	i := slices.IndexFunc(acts, func(a act) bool { return a.id == id })
	if i < 0 {
		return act{}, false
	}
	return acts[i], true
}

// missingRequirement names what this machine lacks to run the act, or returns "".
func (a act) missingRequirement(embedded bool) string {
	switch {
	case a.needsRedis && embedded:
		return "redis-server"
	case a.needsSIGSTOP && !redistest.CanHang:
		return "SIGSTOP"
	default:
		return ""
	}
}

// expects reports whether stats is the documented outcome for l. Extra aborts are allowed, because
// a loaded machine can stall for longer than a lease.
func (a act) expects(l lock, stats saleStats) bool {
	if stats.Sold < initialStock || stats.Failed > 0 {
		return false
	}
	if slices.Contains(a.aborts, l.Number()) && stats.Aborted == 0 {
		return false
	}
	return slices.Contains(a.oversells, l.Number()) == (stats.Oversold > 0) &&
		slices.Contains(a.fences, l.Number()) == (stats.Fenced > 0)
}

func noFault(_ context.Context, s *sale) error {
	return sendGoAheadToAll(s.pool.workers)
}

// failOver promotes a replica that never received the holder's key.
func failOver(ctx context.Context, s *sale) error {
	s.log.status("partitioning the replica")
	s.group.CutReplication()
	if err := s.startContention(ctx); err != nil {
		return err
	}
	token, err := awaitLockKey(ctx, s.group.Primary.Client(s.scope))
	if err != nil {
		return fmt.Errorf("read the lock on the primary: %w", err)
	}

	s.log.status("failing over")
	s.group.FailOver()
	// Chapter 01 stores a constant, so the next holder's key would look like the first one's.
	hasTokens := s.lock.Number() != "01"
	if hasTokens && s.group.Replica.Client(s.scope).Get(ctx, lockKey).Val() == token {
		return errors.New("the fault was not injected: the key reached the replica")
	}
	return s.letHolderFinish(ctx)
}

// awaitLockKey polls, because a quorum lock is acquired before its slowest nodes have the key.
func awaitLockKey(ctx context.Context, rdb *redis.Client) (string, error) {
	deadline := time.Now().Add(time.Second)
	for {
		token, err := rdb.Get(ctx, lockKey).Result()
		if !errors.Is(err, redis.Nil) || time.Now().After(deadline) {
			return token, err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// restartNodes lets the holder finish while the only node, or two of five, are down.
func restartNodes(ctx context.Context, s *sale) error {
	if err := s.startContention(ctx); err != nil {
		return err
	}
	s.log.status("nodes are down")
	down := s.nodes[:min(2, len(s.nodes))]
	for _, n := range down {
		n.Crash()
	}
	if err := s.holder().sendGoAhead(); err != nil {
		return err
	}
	if err := sleep(ctx, s.outage); err != nil {
		return err
	}
	for _, n := range down {
		n.Restart()
	}
	return nil
}

// pauseHolder stops the holder between its last lease check and its write.
func pauseHolder(ctx context.Context, s *sale) error {
	if err := s.startContention(ctx); err != nil {
		return err
	}
	s.log.status("the holder is paused")
	s.holder().Hang()
	if err := s.pool.await(ctx, "sales by other workers", othersHaveSold); err != nil {
		return err
	}
	s.holder().Resume()
	return s.holder().sendGoAhead()
}

// hangRedis stops one server. When it resumes, it executes the commands that have queued up.
func hangRedis(ctx context.Context, s *sale) error {
	if err := s.startContention(ctx); err != nil {
		return err
	}
	s.log.status("Redis hangs")
	server := s.nodes[0].(*redistest.Server)
	server.Hang()
	err := sleep(ctx, 2*s.act.ttl)
	server.Resume()
	if err != nil {
		return err
	}
	return s.letHolderFinish(ctx)
}

// sleep waits for d, or returns ctx's error if ctx is done first.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
