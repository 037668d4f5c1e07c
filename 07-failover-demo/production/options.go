package failover

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"time"
)

// defaultRequestTimeout applies unless WithRequestTimeout is given.
const defaultRequestTimeout = time.Second

// unlimited stands for a duration without a limit.
const unlimited = time.Duration(math.MaxInt64)

// options holds a Locker's configuration. It does not change after New.
type options struct {
	minBackoff time.Duration
	maxBackoff time.Duration
	patience   time.Duration
	maxWait    time.Duration
	holder     string
	keyPrefix  string

	renewEvery     time.Duration // 0 means a default that depends on the TTL
	requestTimeout time.Duration // 0 means a default that depends on the TTL
	maxHold        time.Duration
}

func defaultOptions() options {
	return options{
		minBackoff: 10 * time.Millisecond,
		maxBackoff: 500 * time.Millisecond,
		patience:   5 * time.Second,
		maxWait:    unlimited,
		keyPrefix:  "lock:",
		maxHold:    unlimited,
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

// WithPatience sets how long [Locker.Lock] keeps retrying during a Redis outage, such as a restart
// or a failover, counted from the first failed attempt. The default is 5 s; with 0, Lock returns
// the first failure.
//
// Waiting for the lock or for a pooled connection is not an outage. An outage that ties up the
// whole pool looks like the latter, so only the caller's context and [WithMaxWait] bound it.
func WithPatience(d time.Duration) Option {
	return func(l *Locker) { l.opts.patience = d }
}

// WithMaxWait limits how long [Locker.Lock] and [Locker.Do] wait for the lock, without limiting the
// work as a deadline on their context would. By default, only that context limits the wait.
//
// There is always at least one attempt, so with 0 or less, Do runs its function only if the lock is
// free. The last attempt starts after at most d, and is not interrupted. Its error is returned,
// and matches [ErrNotAcquired] if the lock is still busy.
func WithMaxWait(d time.Duration) Option {
	return func(l *Locker) { l.opts.maxWait = max(d, 0) }
}

// unsafeHolderChars matches the characters that may not appear in a holder's name.
var unsafeHolderChars = regexp.MustCompile(`[^\w.:/@-]`)

// WithHolder appends a name, such as the pod's, and the time of acquisition to each token:
// "7f3c… pod-7 2026-12-18T03:12:05Z". A GET of the key then shows who holds the lock and since
// when. Characters other than ASCII letters, digits and "-_.:/@" are replaced by "_".
func WithHolder(name string) Option {
	return func(l *Locker) { l.opts.holder = unsafeHolderChars.ReplaceAllString(name, "_") }
}

// WithKeyPrefix sets the prefix that turns a lock's name into its Redis key. The default is
// "lock:". Clients exclude each other only if they use the same key, so use the empty prefix to
// share locks with a library that adds none.
//
// A new prefix means new fencing counters, which start at the client's clock, and so may be behind
// the old ones. Copy the counters before changing the prefix; see [Locker.CounterKey].
// Keys that start with "fence:" and contain a {hash tag} are reserved for the counters.
func WithKeyPrefix(prefix string) Option {
	return func(l *Locker) { l.opts.keyPrefix = prefix }
}

// WithRenewEvery sets the interval between renewals. The default, also selected by 0, is a third
// of the TTL.
func WithRenewEvery(d time.Duration) Option {
	return func(l *Locker) { l.opts.renewEvery = d }
}

// WithRequestTimeout sets how long an attempt to acquire, a renewal and [Lock.Extend] wait for
// Redis. The default, also selected by 0, is one second; for a renewal or Extend it is at most a
// quarter of the TTL. The client's ReadTimeout also bounds each command.
//
// The watchdog's renewals may take up to a third of the remaining lease.
func WithRequestTimeout(d time.Duration) Option {
	return func(l *Locker) { l.opts.requestTimeout = d }
}

// WithMaxHold limits how long a lock can be held, so that the watchdog does not renew a stuck
// holder's lease forever. No TTL may exceed d. The default, also selected by 0, is no limit.
func WithMaxHold(d time.Duration) Option {
	return func(l *Locker) { l.opts.maxHold = cmp.Or(d, unlimited) }
}

// renewInterval returns the time between renewals of a lease with the given TTL.
func (o *options) renewInterval(ttl time.Duration) time.Duration {
	return cmp.Or(o.renewEvery, ttl/3)
}

// acquireTimeout returns the timeout of one attempt to acquire. It does not depend on the TTL,
// because a slow reply that the lock is busy is still useful.
func (o *options) acquireTimeout() time.Duration {
	return cmp.Or(o.requestTimeout, defaultRequestTimeout)
}

// renewTimeout returns the timeout of one renewal of a lease with the given TTL.
func (o *options) renewTimeout(ttl time.Duration) time.Duration {
	available := ttl - safetyMargin(ttl) - o.renewInterval(ttl)
	if available <= 0 {
		available = ttl // no timeout fits; validate rejects such a TTL
	}
	return cmp.Or(o.requestTimeout, min(defaultRequestTimeout, ttl/4, available))
}

// validate checks that the options are usable with the given TTL.
func (o *options) validate(ttl time.Duration) error {
	if ttl < time.Millisecond {
		return fmt.Errorf("a TTL of %v is shorter than a millisecond", ttl)
	}
	if o.minBackoff <= 0 || o.maxBackoff < o.minBackoff {
		return fmt.Errorf("invalid backoff from %v to %v", o.minBackoff, o.maxBackoff)
	}
	if ttl > o.maxHold {
		return fmt.Errorf("a TTL of %v exceeds the maximum hold time of %v", ttl, o.maxHold)
	}
	interval := o.renewInterval(ttl)
	timeout := o.renewTimeout(ttl)
	if interval < 0 || timeout < 0 {
		return fmt.Errorf("cannot renew a TTL of %v with a negative interval or timeout", ttl)
	}
	margin := safetyMargin(ttl)
	if interval > ttl || timeout > ttl-margin-interval { // a sum could overflow
		return fmt.Errorf("a TTL of %v is too short to renew: it must cover the interval (%v), "+
			"the request timeout (%v) and the safety margin (%v)", ttl, interval, timeout, margin)
	}
	return nil
}
