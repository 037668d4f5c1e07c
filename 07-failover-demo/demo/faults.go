package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/redistest"
)

// Each act injects its fault with one of the functions in this file. It is called when all workers
// are ready but none is selling, and must leave all of them running until the stock is gone.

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
