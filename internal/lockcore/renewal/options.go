package renewal

import (
	"cmp"
	"fmt"
	"time"

	"example.com/redislock/internal/lockcore"
)

// Options holds the configuration of a Locker that renews its leases.
type Options struct {
	lockcore.Options

	RenewEvery time.Duration // 0 means a third of the TTL
	MaxHold    time.Duration // 0 means no limit
	OnQuorum   bool          // the leases are on several nodes, which changes their timeouts
}

// DefaultOptions returns the defaults of all locks that renew.
func DefaultOptions() Options {
	o := Options{Options: lockcore.DefaultOptions()}
	o.SafetyMargin = safetyMargin
	return o
}

// safetyMargin allows 1% of the TTL for clock drift, and 2 ms for the holder to stop.
func safetyMargin(ttl time.Duration) time.Duration {
	return ttl/100 + 2*time.Millisecond
}

func (o *Options) maxHold() time.Duration {
	return cmp.Or(o.MaxHold, lockcore.Unlimited)
}

// renewInterval returns the time between renewals of a lease with the given TTL.
func (o *Options) renewInterval(ttl time.Duration) time.Duration {
	return cmp.Or(o.RenewEvery, ttl/3)
}

// renewTimeout returns the timeout of one renewal of a lease with the given TTL.
func (o *Options) renewTimeout(ttl time.Duration) time.Duration {
	timeout := min(lockcore.DefaultRequestTimeout, ttl/4)
	if available := ttl - o.SafetyMargin(ttl) - o.renewInterval(ttl); o.OnQuorum && available > 0 {
		timeout = min(timeout, available)
	}
	return cmp.Or(o.RequestTimeout, timeout)
}

// scheduledTimeout returns the timeout of a renewal that the watchdog starts by itself. No caller
// is waiting, so it can be longer.
func (o *Options) scheduledTimeout(valid lockcore.Validity) time.Duration {
	timeout := o.renewTimeout(valid.TTL)
	longest := time.Until(valid.Deadline()) / 3
	if o.OnQuorum {
		return max(timeout, longest) // a slow node that is given up on drops out of the quorum
	}
	// A slow reply also gets the time that would pass before a retry.
	return max(timeout, min(timeout+o.renewInterval(valid.TTL), longest))
}

// Validate checks that the options are usable with the given TTL.
func (o *Options) Validate(ttl time.Duration) error {
	if err := o.Options.Validate(ttl); err != nil {
		return err
	}
	if ttl > o.maxHold() {
		return fmt.Errorf("a TTL of %v exceeds the maximum hold time of %v", ttl, o.maxHold())
	}
	interval := o.renewInterval(ttl)
	timeout := o.renewTimeout(ttl)
	if interval < 0 || timeout < 0 {
		return fmt.Errorf("cannot renew a TTL of %v with a negative interval or timeout", ttl)
	}
	margin := o.SafetyMargin(ttl)
	if interval > ttl || timeout > ttl-margin-interval { // a sum could overflow
		return fmt.Errorf("a TTL of %v is too short to renew: it must cover the interval (%v), "+
			"the request timeout (%v) and the safety margin (%v)", ttl, interval, timeout, margin)
	}
	return nil
}
