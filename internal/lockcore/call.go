package lockcore

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// CheckCall rejects a call that cannot succeed, before anything is sent to Redis.
func CheckCall(
	ctx context.Context, name string, ttl time.Duration, validate func(ttl time.Duration) error,
) error {
	if name == "" {
		return errors.New("lock: the name is empty")
	}
	if err := validate(ttl); err != nil {
		return OpError("lock", name, err)
	}
	return ctx.Err()
}

// A Call is one call of TryLock or Lock. Each of its attempts has a new lease.
type Call struct {
	name    string
	Key     string // in Redis
	TTL     time.Duration
	Options *Options
	Backoff *Backoff // for the delays within and between attempts

	// These are zero for TryLock.
	Began     time.Time
	EndOfWait time.Time // when Options.MaxWait ends, or the context's deadline if that is earlier
	limit     time.Time // when Options.MaxWait ends
}

// NewTryLockCall returns a call that makes one attempt.
func (o *Options) NewTryLockCall(name string, ttl time.Duration) *Call {
	return &Call{name: name, Key: o.RedisKey(name), TTL: ttl, Options: o, Backoff: o.newBackoff()}
}

// NewLockCall returns a call for [Wait].
func (o *Options) NewLockCall(ctx context.Context, name string, ttl time.Duration) *Call {
	c := o.NewTryLockCall(name, ttl)
	c.Began = time.Now()
	c.limit = c.Began.Add(max(o.MaxWait, 0))
	c.EndOfWait = c.limit
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(c.limit) {
		c.EndOfWait = deadline
	}
	return c
}

func (c *Call) isTryLock() bool { return c.limit.IsZero() }

// retryPolicy returns the policy within one attempt on a single Redis.
func (c *Call) retryPolicy() retryPolicy {
	if !c.isTryLock() {
		return retryPolicy{shouldRetry: isRetryable, backoff: c.Backoff}
	}
	// A proxy can be slow to give up on a dead shard, so retries of its errors would occupy the
	// connections that the other shards need.
	shouldRetry := func(err error) bool { return isRetryable(err) && !isProxyReply(err) }
	return retryPolicy{shouldRetry: shouldRetry, backoff: c.Backoff}
}

// AttemptError describes a failed attempt to the caller, or resumes the panic of a client hook.
func (c *Call) AttemptError(ctx context.Context, err error) error {
	RethrowPanic(err)
	if errors.Is(err, ErrNotAcquired) {
		return err
	}
	err = OpError("lock", c.name, WithContextError(ctx, err))
	if IsUnknownOutcome(err) {
		return fmt.Errorf("%w; the key may stay locked for up to %v", err, c.TTL)
	}
	return err
}
