package naivesetnx

import (
	"fmt"
	"time"
)

// options holds a Locker's configuration. It does not change after New.
type options struct {
	minBackoff time.Duration
	maxBackoff time.Duration
}

func defaultOptions() options {
	return options{
		minBackoff: 10 * time.Millisecond,
		maxBackoff: 500 * time.Millisecond,
	}
}

// An Option configures a [Locker].
type Option func(*Locker)

// WithBackoff sets the initial and the maximum delay between attempts. The delay doubles after
// each attempt, with jitter. The defaults are 10 ms and 500 ms.
func WithBackoff(initial, maximum time.Duration) Option {
	return func(l *Locker) {
		l.opts.minBackoff = initial
		l.opts.maxBackoff = maximum
	}
}

// validate checks that the options are usable with the given TTL.
func (o *options) validate(ttl time.Duration) error {
	if ttl < time.Millisecond {
		return fmt.Errorf("a TTL of %v is shorter than a millisecond", ttl)
	}
	if o.minBackoff <= 0 || o.maxBackoff < o.minBackoff {
		return fmt.Errorf("invalid backoff from %v to %v", o.minBackoff, o.maxBackoff)
	}
	return nil
}
