package reentrant

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	// rollbackTimeout is how long an outage may last for a rollback still to succeed.
	rollbackTimeout = 20 * time.Second

	// maxQueuedRollbacks bounds the goroutines that an outage can accumulate in one queue.
	maxQueuedRollbacks = 1000
)

// A rollbackQueue retries the rollbacks that have failed because of an outage. They take turns, so
// that they occupy one connection however many there are.
type rollbackQueue struct {
	length atomic.Int32
	turn   chan struct{}
}

func newRollbackQueue() *rollbackQueue {
	return &rollbackQueue{turn: make(chan struct{}, 1)}
}

// run calls release, and again in its turn if that fails with a retryable error. It uses only the
// values of ctx. Errors are ignored, because the TTL is the fallback.
func (q *rollbackQueue) run(ctx context.Context, release func(context.Context) error) {
	ctx = context.WithoutCancel(ctx)
	firstCtx, cancel := context.WithTimeout(ctx, unlockTimeout)
	defer cancel()
	if !isRetryable(release(firstCtx)) {
		return
	}

	length := q.length.Add(1)
	defer q.length.Add(-1)
	if length > maxQueuedRollbacks {
		return // the earliest attempts are the likeliest to have reached Redis
	}
	ctx, cancel = context.WithTimeout(ctx, rollbackTimeout)
	defer cancel()
	select {
	case q.turn <- struct{}{}:
		defer func() { <-q.turn }()
		_ = release(ctx)
	case <-ctx.Done():
	}
}
