package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/redis/go-redis/v9"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/locks"
)

const (
	lockName = "demo"
	// The locks have no renewal callback, so the holder polls its deadline.
	deadlinePoll = 100 * time.Millisecond
	writeTimeout = 2 * time.Second
)

// holder is one client that acquires the lock once.
type holder struct {
	chapter locks.Chapter
	locker  locks.Locker
	storage *failover.Guard // written only by a lock that has fencing tokens
	ttl     time.Duration
	log     *log.Logger
}

func newHolder(chapter locks.Chapter, nodes []redis.UniversalClient, ttl time.Duration,
	logger *log.Logger) (*holder, error) {
	locker, err := chapter.Open(nodes, locks.Options{})
	if err != nil {
		return nil, err
	}
	storage := failover.NewGuard(nodes[0])
	return &holder{chapter: chapter, locker: locker, storage: storage, ttl: ttl, log: logger}, nil
}

func (h *holder) run(ctx context.Context) error {
	reentrant := h.chapter.WithOwner != nil
	if reentrant {
		ctx = h.chapter.WithOwner(ctx)
	}
	lock, err := h.acquire(ctx)
	if err != nil && ctx.Err() != nil {
		h.log.Print("stopped waiting")
		return nil
	}
	if err != nil {
		return err
	}
	defer h.release(ctx, lock)
	h.log.Printf("acquired %q, TTL %v", lockName, h.ttl)

	if reentrant {
		nested, err := h.locker.TryLock(ctx, lockName, h.ttl)
		if err != nil {
			return err
		}
		defer h.release(ctx, nested)
		h.log.Print("acquired again by the same owner")
	}

	if fenced, ok := lock.(interface{ Fence() int64 }); ok {
		h.write(ctx, fenced.Fence())
		// The last write ignores a lost lock on purpose, like one that a pause has delayed.
		defer h.write(ctx, fenced.Fence())
	}

	if lease, ok := lock.(locks.Lease); ok {
		h.holdWithWatchdog(ctx, lease)
	} else {
		h.holdWithoutWatchdog(ctx)
	}
	return nil
}

func (h *holder) acquire(ctx context.Context) (locks.Lock, error) {
	lock, err := h.locker.TryLock(ctx, lockName, h.ttl)
	if !errors.Is(err, h.chapter.ErrNotAcquired) {
		return lock, err
	}
	h.log.Print("busy, waiting")
	return h.locker.Lock(ctx, lockName, h.ttl)
}

// holdWithWatchdog logs renewals until ctx is cancelled or the lock is lost.
func (h *holder) holdWithWatchdog(ctx context.Context, lease locks.Lease) {
	deadline := lease.Until()
	for lease.Context().Err() == nil {
		// With several nodes, a single reply can move the deadline slightly without a renewal.
		if next := lease.Until(); next.Sub(deadline) > h.ttl/10 {
			deadline = next
			h.log.Printf("renewed, deadline %s", deadline.Format(time.TimeOnly))
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(deadlinePoll):
		}
	}
	h.log.Printf("LOST: %v", context.Cause(lease.Context()))
}

// holdWithoutWatchdog stays in the critical section until ctx is cancelled, even past the TTL.
func (h *holder) holdWithoutWatchdog(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-time.After(h.ttl):
		h.log.Print("still working after the TTL: this lock neither renews nor reports a loss")
		<-ctx.Done()
	}
}

func (h *holder) write(ctx context.Context, fence int64) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	err := h.storage.Write(ctx, lockName, fmt.Sprintf("written by pid %d", os.Getpid()), fence)
	switch {
	case err == nil:
		h.log.Printf("write with fencing token %d accepted", fence)
	case errors.Is(err, failover.ErrStale):
		h.log.Printf("write with fencing token %d rejected as stale", fence)
	default:
		h.log.Printf("write with fencing token %d failed: %v", fence, err)
	}
}

func (h *holder) release(ctx context.Context, lock locks.Lock) {
	if err := lock.Unlock(ctx); err != nil {
		h.log.Printf("release failed: %v", err)
		return
	}
	h.log.Print("released")
}
