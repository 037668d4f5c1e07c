package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	failover "example.com/redislock/07-failover-demo"
	"example.com/redislock/internal/harness/locks"
)

const (
	lockName     = "demo"
	writeTimeout = 2 * time.Second
)

// holder is one client that acquires the lock once.
type holder struct {
	chapter locks.Chapter
	locker  locks.Locker
	storage redis.UniversalClient // written only by a lock that has fencing tokens
	ttl     time.Duration
	log     *log.Logger

	acquired atomic.Bool
}

func newHolder(chapter locks.Chapter, nodes []redis.UniversalClient, ttl time.Duration,
	logger *log.Logger) (*holder, error) {
	locker, err := chapter.Open(nodes, locks.Options{})
	if err != nil {
		return nil, err
	}
	h := &holder{chapter: chapter, locker: locker, storage: nodes[0], ttl: ttl, log: logger}
	nodes[0].AddHook(h.logWaiting())
	for i, node := range nodes {
		prefix := ""
		if len(nodes) > 1 {
			prefix = fmt.Sprintf("N%d: ", i+1)
		}
		node.AddHook(h.logRenewals(prefix))
	}
	return h, nil
}

// run holds the lock until ctx is cancelled or the lock is lost.
func (h *holder) run(ctx context.Context) error {
	err := h.locker.Do(ctx, lockName, h.ttl, h.work)
	switch {
	case err == nil:
		h.log.Print("released")
	case h.acquired.Load():
		h.log.Printf("Do returned an error: %v", err)
	case ctx.Err() != nil:
		h.log.Print("stopped waiting")
	default:
		return err
	}
	return nil
}

// work is the critical section.
func (h *holder) work(ctx context.Context) error {
	h.acquired.Store(true)
	h.log.Printf("acquired %q, TTL %v", lockName, h.ttl)

	if fence := locks.FenceFromContext(ctx); fence != 0 {
		h.write(ctx, fence)
		// The last write ignores a lost lock on purpose, like one that a pause has delayed.
		defer h.write(ctx, fence)
	}
	if h.chapter.IsReentrant {
		return h.locker.Do(ctx, lockName, h.ttl, func(ctx context.Context) error {
			h.log.Print("acquired again by the same owner")
			h.hold(ctx)
			return nil
		})
	}
	h.hold(ctx)
	return nil
}

// hold returns when ctx is cancelled. Without a watchdog, that can be long after the TTL.
func (h *holder) hold(ctx context.Context) {
	if hasWatchdog := h.chapter.Number() >= "04"; !hasWatchdog {
		warning := time.AfterFunc(h.ttl, func() {
			h.log.Print("still working after the TTL: this lock neither renews nor reports a loss")
		})
		defer warning.Stop()
	}
	<-ctx.Done()
	if cause := context.Cause(ctx); errors.Is(cause, h.chapter.ErrLockLost) {
		h.log.Printf("LOST: %v", cause)
	}
}

func (h *holder) write(ctx context.Context, fence int64) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	value := fmt.Sprintf("written by pid %d", os.Getpid())
	accepted, err := failover.Write(ctx, h.storage, lockName, value, fence)
	switch {
	case err != nil:
		h.log.Printf("write with fencing token %d failed: %v", fence, err)
	case accepted:
		h.log.Printf("write with fencing token %d accepted", fence)
	default:
		h.log.Printf("write with fencing token %d rejected as stale", fence)
	}
}
