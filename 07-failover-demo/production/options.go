package failover

import "time"

// An Option configures a [Locker].
type Option func(*Locker)

// WithBackoff sets the initial and the maximum delay between attempts. The delay doubles after
// each attempt, with jitter. The defaults are 10 ms and 500 ms.
func WithBackoff(initial, maximum time.Duration) Option {
	return func(l *Locker) {
		l.opts.MinBackoff = initial
		l.opts.MaxBackoff = maximum
	}
}

// WithPatience sets how long [Locker.Lock] keeps retrying during a Redis outage, such as a restart
// or a failover, counted from the first failed attempt. The default is 5 s; with 0, Lock returns
// the first failure.
//
// Waiting for the lock or for a pooled connection is not an outage. An outage that ties up the
// whole pool looks like the latter, so only the caller's context and [WithMaxWait] bound it.
func WithPatience(d time.Duration) Option {
	return func(l *Locker) { l.opts.Patience = d }
}

// WithMaxWait limits how long [Locker.Lock] and [Locker.Do] wait for the lock, without limiting the
// work as a deadline on their context would. By default, only that context limits the wait.
//
// There is always at least one attempt, so with 0 or less, Do runs its function only if the lock is
// free. The last attempt starts after at most d, and is not interrupted. Its error is returned,
// and matches [ErrNotAcquired] if the lock is still busy.
func WithMaxWait(d time.Duration) Option {
	return func(l *Locker) { l.opts.MaxWait = d }
}

// WithHolder appends a name, such as the pod's, and the time of acquisition to each token:
// "7f3c… pod-7 2026-12-18T03:12:05Z". A GET of the key then shows who holds the lock and since
// when. Characters other than ASCII letters, digits and "-_.:/@" are replaced by "_".
func WithHolder(name string) Option {
	return func(l *Locker) { l.opts.Holder = name }
}

// WithKeyPrefix sets the prefix that turns a lock's name into its Redis key. The default is
// "lock:". Clients exclude each other only if they use the same key, so use the empty prefix to
// share locks with a library that adds none.
//
// A new prefix means new fencing counters, which start at the client's clock, and so may be behind
// the old ones. Copy the counters before changing the prefix; see [Locker.CounterKey].
// Keys that start with "fence:" and contain a {hash tag} are reserved for the counters.
func WithKeyPrefix(prefix string) Option {
	return func(l *Locker) { l.opts.KeyPrefix = prefix }
}

// WithRenewEvery sets the interval between renewals. The default, also selected by 0, is a third
// of the TTL.
func WithRenewEvery(d time.Duration) Option {
	return func(l *Locker) { l.opts.RenewEvery = d }
}

// WithRequestTimeout sets how long an attempt to acquire, a renewal and [Lock.Extend] wait for
// Redis. The default, also selected by 0, is one second; for a renewal or Extend it is at most a
// quarter of the TTL. The client's ReadTimeout also bounds each command.
//
// The watchdog's renewals may take up to a third of the remaining lease.
func WithRequestTimeout(d time.Duration) Option {
	return func(l *Locker) { l.opts.RequestTimeout = d }
}

// WithMaxHold limits how long a lock can be held, so that the watchdog does not renew a stuck
// holder's lease forever. No TTL may exceed d. The default, also selected by 0, is no limit.
// Work that is still running at the limit can overlap the next holder.
func WithMaxHold(d time.Duration) Option {
	return func(l *Locker) { l.opts.MaxHold = d }
}
