package lockcore

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// backgroundDelay separates a failure from the first retry in the background. It also lets a
	// failed Unlock return, and perhaps be repeated.
	backgroundDelay = 10 * time.Millisecond

	// cleanupTimeout is how long a rollback or a failed release is retried in the background.
	cleanupTimeout = 20 * time.Second

	// maxQueuedRollbacks is the length from which the queue counts as full; see join.
	maxQueuedRollbacks = 1000
)

// A rollbackQueue retries the rollbacks and releases that have failed because of an outage. They
// take turns, so that they occupy few connections however many there are.
type rollbackQueue struct {
	turn chan struct{}

	mu     sync.Mutex
	length int
	newest time.Time // the latest start of any entry that has joined
}

func newRollbackQueue() *rollbackQueue {
	return &rollbackQueue{turn: make(chan struct{}, 1)}
}

// rollBack releases the key of an acquire that began at the given time. It makes one attempt at
// once. Retries wait for their turn, because a leftover key is better than more load on a failing
// server. It uses only the values of ctx.
func (s *Server) rollBack(
	ctx context.Context, began time.Time, opts *Options, attempt func(context.Context) error,
) {
	ctx = context.WithoutCancel(ctx)
	firstCtx, cancel := context.WithTimeout(ctx, UnlockTimeout)
	defer cancel()
	s.retryRelease(ctx, began, opts, attempt(firstCtx), attempt)
}

// retryRelease repeats an attempt that has failed with err, if that may help. It ignores the
// result, because the TTL is the fallback.
func (s *Server) retryRelease(
	ctx context.Context, began time.Time, opts *Options, err error,
	attempt func(context.Context) error,
) {
	if isRetryable(err) {
		err = s.afterOutage.retryInTurn(ctx, began, opts.newRetryPolicy(), attempt)
	}
	if mayBeFromProxy(err) {
		_ = s.afterProxyError.retryInTurn(ctx, began, opts.newProxyErrorPolicy(), attempt)
	}
}

var errQueueFull = errors.New("too many releases are being retried")

// retryInTurn waits for its turn and retries attempt, unless the queue is full or the time runs out.
func (q *rollbackQueue) retryInTurn(
	ctx context.Context, began time.Time, policy retryPolicy, attempt func(context.Context) error,
) error {
	time.Sleep(backgroundDelay)
	if !q.join(began) {
		return errQueueFull
	}
	defer q.leave()
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	select {
	case q.turn <- struct{}{}:
		defer func() { <-q.turn }()
		return policy.retry(ctx, attempt)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// join reports whether the queue accepts an entry whose acquire, or last renewal, began at the
// given time. The limit keeps the goroutines of an outage from growing with its duration.
//
// A full queue still accepts one that is older than its newest. When Redis stalls, the earliest
// acquires reach it and wait for a reply, so their rollbacks arrive after those of the many that
// time out without a connection.
func (q *rollbackQueue) join(began time.Time) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.length >= maxQueuedRollbacks && !began.Before(q.newest) {
		return false
	}
	q.length++
	if began.After(q.newest) {
		q.newest = began
	}
	return true
}

func (q *rollbackQueue) leave() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.length--
}
