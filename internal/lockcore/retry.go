package lockcore

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// A retryPolicy says which errors to retry, and how long to wait before each retry.
type retryPolicy struct {
	shouldRetry func(error) bool
	backoff     *Backoff
}

// newRetryPolicy returns a policy that retries every retryable error.
func (o *Options) newRetryPolicy() retryPolicy {
	return retryPolicy{shouldRetry: isRetryable, backoff: o.newBackoff()}
}

// newProxyErrorPolicy returns a policy that also retries an error that may be a proxy's, but only
// briefly: a lasting one would keep the other releases waiting.
func (o *Options) newProxyErrorPolicy() retryPolicy {
	limit := time.Now().Add(UnlockTimeout)
	shouldRetry := func(err error) bool {
		return isRetryable(err) || (mayBeFromProxy(err) && time.Now().Before(limit))
	}
	return retryPolicy{shouldRetry: shouldRetry, backoff: o.newBackoff()}
}

// noRetries is the policy of one attempt.
var noRetries = retryPolicy{shouldRetry: func(error) bool { return false }}

// retry calls attempt until it succeeds, the policy does not retry its error, or ctx is done.
func (p retryPolicy) retry(ctx context.Context, attempt func(context.Context) error) error {
	var cause error
	for {
		started := time.Now()
		err := attempt(ctx)
		if !p.shouldRetry(err) {
			return err
		}
		// An earlier error, such as "connection refused", explains more than the final timeout.
		if cause == nil || ContextErr(ctx) == nil {
			cause = err
		} else if IsUnknownOutcome(err) {
			cause = unknownOutcomeError{cause} // the last attempt may have been executed
		}
		delay := p.backoff.Next()
		// go-redis takes a random time to report a failed primary. An attempt that the deadline
		// interrupted would have an unknown outcome, although nothing was sent.
		if isFailedPrimary(err) && endsWithin(ctx, delay+3*time.Since(started)) {
			return cause
		}
		if Sleep(ctx, delay) != nil {
			return cause
		}
	}
}

// endsWithin reports whether ctx has a deadline that is less than d away.
func endsWithin(ctx context.Context, d time.Duration) bool {
	deadline, ok := ctx.Deadline()
	return ok && time.Until(deadline) < d
}

// SendWithBackoff sends the request, and retries every retryable error until ctx is done.
func (r *Request) SendWithBackoff(ctx context.Context, opts *Options) (any, error) {
	return r.sendWithPolicy(ctx, opts.newRetryPolicy())
}

func (r *Request) sendWithPolicy(ctx context.Context, policy retryPolicy) (any, error) {
	var reply any
	err := policy.retry(ctx, func(ctx context.Context) (err error) {
		reply, err = r.Send(ctx)
		return err
	})
	return reply, err
}

// Send sends the request without backoff. It resends only if the connection was at fault: go-redis
// discards that connection, and the next one may work.
func (r *Request) Send(ctx context.Context) (any, error) {
	var connErr error // why the connection of an earlier send was unusable
	idleConns := 0
	for resends := 0; ; resends++ {
		reply, err := r.sendOnce(ctx)
		if err == nil {
			return reply, nil
		}
		class := classify(err)
		if !class.retryable {
			return nil, r.markOutcome(err)
		}
		if ContextErr(ctx) != nil {
			return nil, r.markOutcome(retryableError{JoinErrors(NoReplyError(ctx, r.rdb), connErr)})
		}
		if class.staleConn {
			connErr = err
		}
		if class.staleConn && resends == 0 {
			idleConns = countIdleConns(ctx, r.rdb)
		}
		if resends >= class.maxResends(idleConns) {
			return nil, r.markOutcome(retryableError{err})
		}
	}
}

// markOutcome marks err as an unknown outcome if any send of the request may have been executed.
func (r *Request) markOutcome(err error) error {
	if r.MayHaveRun {
		return unknownOutcomeError{err}
	}
	return err
}

// countIdleConns returns the number of idle connections in the client's pool, or 0 if ctx is done
// first. A ClusterClient's PoolStats can block, and run hooks, while it loads the topology.
func countIdleConns(ctx context.Context, rdb redis.UniversalClient) int {
	count := make(chan int, 1)
	go func() {
		defer close(count)
		defer func() { _ = recover() }() // the count is only a hint
		count <- int(rdb.PoolStats().IdleConns)
	}()
	select {
	case n := <-count:
		return n
	case <-ctx.Done():
		return 0
	}
}
