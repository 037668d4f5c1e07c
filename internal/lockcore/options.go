package lockcore

import (
	"cmp"
	"fmt"
	"math"
	"time"
)

// DefaultRequestTimeout applies if Options.RequestTimeout is 0.
const DefaultRequestTimeout = time.Second

// Unlimited stands for a duration without a limit.
const Unlimited = time.Duration(math.MaxInt64)

// Options holds a Locker's configuration. It does not change after New.
type Options struct {
	// The With functions of the locks' packages set and document these.
	MinBackoff     time.Duration
	MaxBackoff     time.Duration
	Patience       time.Duration
	MaxWait        time.Duration
	RequestTimeout time.Duration
	Holder         string
	KeyPrefix      string

	// Blocking sends commands on the caller's goroutine. That is cheaper, but while Redis hangs, a
	// call outlasts its context.
	Blocking bool

	// SafetyMargin returns how long before its key can expire a lease ends.
	SafetyMargin func(ttl time.Duration) time.Duration
}

// DefaultOptions returns the defaults of all locks.
func DefaultOptions() Options {
	return Options{
		MinBackoff:   10 * time.Millisecond,
		MaxBackoff:   500 * time.Millisecond,
		Patience:     5 * time.Second,
		MaxWait:      Unlimited,
		KeyPrefix:    "lock:",
		SafetyMargin: func(time.Duration) time.Duration { return 0 },
	}
}

// RedisKey returns the Redis key of the named lock.
func (o *Options) RedisKey(name string) string {
	return o.KeyPrefix + name
}

// AcquireTimeout returns the timeout of one attempt to acquire. It does not depend on the TTL,
// because a slow reply that the lock is busy is still useful.
func (o *Options) AcquireTimeout() time.Duration {
	return cmp.Or(o.RequestTimeout, DefaultRequestTimeout)
}

// Validate checks that the options are usable with the given TTL.
func (o *Options) Validate(ttl time.Duration) error {
	if ttl < time.Millisecond {
		return fmt.Errorf("a TTL of %v is shorter than a millisecond", ttl)
	}
	if o.MinBackoff <= 0 || o.MaxBackoff < o.MinBackoff {
		return fmt.Errorf("invalid backoff from %v to %v", o.MinBackoff, o.MaxBackoff)
	}
	return nil
}
