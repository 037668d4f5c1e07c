package failover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

// contextErr is like ctx.Err, but also checks the clock: a connection with the same deadline can
// time out before the context's timer fires.
func contextErr(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

// withContextError makes err match the context's error if ctx is done. go-redis often reports
// only "i/o timeout".
func withContextError(ctx context.Context, err error) error {
	ctxErr := contextErr(ctx)
	if ctxErr == nil || errors.Is(err, ctxErr) {
		return err
	}
	return fmt.Errorf("%w: %w", ctxErr, err)
}

// timeoutError reports that a request timed out. It does not match context.DeadlineExceeded, so
// that callers can tell it from their own deadline.
type timeoutError struct{ timeout time.Duration }

func (e timeoutError) Error() string {
	return fmt.Sprintf("no reply within %v", e.timeout.Round(time.Millisecond))
}

// withRequestTimeout is like context.WithTimeout, with a timeoutError as the cause.
func withRequestTimeout(ctx context.Context, d time.Duration) (context.Context, func()) {
	return context.WithTimeoutCause(ctx, d, timeoutError{d})
}

// noReplyError explains why a command to rdb had no reply when ctx was done.
func noReplyError(ctx context.Context, rdb redis.UniversalClient) error {
	// The cause is set when the context's timer fires, which can be just after the deadline.
	const maxTimerLag = 100 * time.Millisecond
	err := sleep(ctx, maxTimerLag)
	if cause := context.Cause(ctx); errors.As(cause, new(timeoutError)) {
		err = cause
	}
	if poolExhausted(rdb) {
		return fmt.Errorf("%w: %w", err, redis.ErrPoolTimeout)
	}
	return err
}

// poolExhausted reports whether all of the client's connections are in use. It returns false for
// clients that have several pools.
func poolExhausted(rdb redis.UniversalClient) bool {
	client, ok := rdb.(interface{ Options() *redis.Options })
	if !ok {
		return false
	}
	stats := rdb.PoolStats()
	return int(stats.TotalConns) >= client.Options().PoolSize && stats.IdleConns == 0
}

// inFuture reports whether t is in the future by both the monotonic clock, which may stop while
// the machine is suspended, and the wall clock, which may be set back.
func inFuture(t time.Time) bool {
	now := time.Now()
	return now.Before(t) && now.Round(0).Before(t.Round(0))
}
