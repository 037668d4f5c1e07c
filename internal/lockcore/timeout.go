package lockcore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"
)

// ContextErr is like ctx.Err, but also checks the clock: a connection with the same deadline can
// time out before the context's timer fires.
func ContextErr(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

// WithContextError makes err match the context's error if ctx is done. go-redis often reports
// only "i/o timeout".
func WithContextError(ctx context.Context, err error) error {
	ctxErr := ContextErr(ctx)
	if ctxErr == nil || errors.Is(err, ctxErr) {
		return err
	}
	return fmt.Errorf("%w: %w", ctxErr, err)
}

// TimeoutError reports that a request timed out. It does not match context.DeadlineExceeded, so
// that callers can tell it from their own deadline.
type TimeoutError struct{ timeout time.Duration }

func (e TimeoutError) Error() string {
	return fmt.Sprintf("no reply within %v", e.timeout.Round(time.Millisecond))
}

// WithRequestTimeout is like context.WithTimeout, with a TimeoutError as the cause.
func WithRequestTimeout(ctx context.Context, d time.Duration) (context.Context, func()) {
	return context.WithTimeoutCause(ctx, d, TimeoutError{d})
}

// NoReplyError explains why a command to rdb had no reply when ctx was done.
func NoReplyError(ctx context.Context, rdb redis.UniversalClient) error {
	// The cause is set when the context's timer fires, which can be just after the deadline.
	const maxTimerLag = 100 * time.Millisecond
	err := Sleep(ctx, maxTimerLag)
	if cause := context.Cause(ctx); errors.As(cause, new(TimeoutError)) {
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
	defer func() { _ = recover() }() // the result is only a hint, and no caller may be waiting
	client, ok := rdb.(interface{ Options() *redis.Options })
	if !ok {
		return false
	}
	stats := rdb.PoolStats()
	return int(stats.TotalConns) >= client.Options().PoolSize && stats.IdleConns == 0
}

// InFuture reports whether t is in the future by both the monotonic clock, which may stop while
// the machine is suspended, and the wall clock, which may be set back.
func InFuture(t time.Time) bool {
	now := time.Now()
	return now.Before(t) && now.Round(0).Before(t.Round(0))
}
