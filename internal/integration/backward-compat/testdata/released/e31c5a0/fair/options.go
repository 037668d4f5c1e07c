package fair

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"time"

	"github.com/redis/go-redis/v9"
)

// The errors of a lock, for errors.Is:
//
//	error            who returns it          what it means                         what to do
//	ErrNotAcquired   TryLock, Lock, Do       somebody else has the lock            don't work
//	ErrLockLost      Context's cause, Do     the lock is lost, or soon may be      stop, and undo the work if you can
//	ErrExpired       Unlock, Extend, Do      the lock was lost: the key is gone    undo the work if you can
//	ErrStolen        Unlock, Extend, Do      the lock was lost: somebody has it    undo the work if you can
//	any other        TryLock, Lock           you don't have the lock               don't work
//	any other        Unlock                  nobody knows whether it is free       call Unlock again, or let the TTL end
//	any other        Extend                  nobody knows how long it is now       look at Until
//
// ErrNotHeld matches both ErrExpired and ErrStolen. By itself it says that the lock was unlocked before, or lost. Do returns all of
// these, and the errors of its function.
var (
	ErrNotAcquired = errors.New("lock not acquired: somebody else holds it")
	ErrNotHeld     = errors.New("lock not held")
	ErrExpired     = fmt.Errorf("%w: its key is gone", ErrNotHeld)
	ErrStolen      = fmt.Errorf("%w: its key belongs to another acquisition", ErrNotHeld)
	ErrLockLost    = errors.New("lock lost")
)

// Locker makes locks on one Redis. It is configuration only and safe for concurrent use.
type Locker struct {
	rdb              redis.UniversalClient
	minWait, maxWait time.Duration

	patience time.Duration
	holder   string

	renewEvery, requestTimeout time.Duration // 0: see the options
	maxHold                    time.Duration
}

// Option configures a Locker.
type Option func(*Locker)

// WithBackoff sets how long the first and the longest pause between Lock's attempts may be. In between, the pauses
// double. The default is 10 ms and 500 ms.
func WithBackoff(first, longest time.Duration) Option {
	return func(l *Locker) { l.minWait, l.maxWait = first, longest }
}

// WithPatience sets how long Lock goes on while Redis is in trouble that may pass, such as a restart or a switch-over. The default
// is 5 s. Waiting for the lock, or for a connection, is no trouble.
func WithPatience(d time.Duration) Option { return func(l *Locker) { l.patience = d } }

// WithRenewEvery sets the time between renewals. The default is a third of the ttl.
func WithRenewEvery(d time.Duration) Option { return func(l *Locker) { l.renewEvery = d } }

// WithRequestTimeout sets how long TryLock, each attempt of Lock, Extend and each renewal wait for Redis. The default is a second,
// or for a renewal a quarter of the ttl if that is shorter.
func WithRequestTimeout(d time.Duration) Option { return func(l *Locker) { l.requestTimeout = d } }

// WithMaxHold ends every lease after d, however long its holder works: a holder that hangs must not hold for ever.
// No ttl may be longer than d. The default is no such limit.
func WithMaxHold(d time.Duration) Option { return func(l *Locker) { l.maxHold = d } }

// New returns a Locker that keeps its locks in rdb. It sends nothing.
func New(rdb redis.UniversalClient, opts ...Option) *Locker {
	l := &Locker{
		rdb: rdb, minWait: 10 * time.Millisecond, maxWait: 500 * time.Millisecond, patience: 5 * time.Second, maxHold: forever,
	}
	for _, opt := range opts {
		opt(l)
	}
	return l
}

// interval is the time between renewals of a lease.
func (l *Locker) interval(ttl time.Duration) time.Duration {
	if l.renewEvery != 0 {
		return l.renewEvery
	}
	return ttl / 3
}

// timeout is how long Redis may take to answer.
func (l *Locker) timeout(ttl time.Duration) time.Duration {
	if l.requestTimeout != 0 {
		return l.requestTimeout
	}
	return min(time.Second, ttl/4)
}

// attemptTime is how long an attempt to take the lock may last. A slow "taken" is worth the time, also for a short ttl.
func (l *Locker) attemptTime(time.Duration) time.Duration { return l.timeout(forever) }

// renewalTime is how long a renewal may last.
func (l *Locker) renewalTime(valid validity) time.Duration { return l.timeout(valid.ttl) }

// forever is the longest time there is.
const forever = time.Duration(math.MaxInt64)

// check refuses what cannot work, before anything is sent.
func (l *Locker) check(ctx context.Context, key string, ttl time.Duration) error {
	if l == nil || l.rdb == nil {
		return errors.New("lock: no Redis client")
	}
	if v := reflect.ValueOf(l.rdb); v.Kind() == reflect.Pointer && v.IsNil() {
		return errors.New("lock: the Redis client is a nil pointer")
	}
	switch {
	case key == "":
		return errors.New("lock: the key is empty")
	case ttl < time.Millisecond:
		return fmt.Errorf("lock %q: a ttl of %v is shorter than a millisecond", key, ttl)
	case min(l.interval(ttl), l.timeout(ttl)) <= 0 || max(l.interval(ttl), l.timeout(ttl)) > ttl ||
		l.interval(ttl)+l.timeout(ttl)+margin(ttl) > ttl:
		return fmt.Errorf("lock %q: a ttl of %v is too short to renew it every %v with requests of up to %v: "+
			"both and a margin of %v have to fit into it", key, ttl, l.interval(ttl), l.timeout(ttl), margin(ttl))
	case l.maxHold < ttl:
		return fmt.Errorf("lock %q: a ttl of %v is longer than the longest hold of %v", key, ttl, l.maxHold)
	case l.minWait <= 0 || l.maxWait < l.minWait:
		return fmt.Errorf("lock: a back-off from %v to %v does not work", l.minWait, l.maxWait)
	}
	return ctx.Err()
}

// redisKey is where the lock of a resource is kept.
func redisKey(key string) string { return "lock:" + key }

// newToken returns 128 random bits: no two acquisitions share a token.
func newToken() (string, error) {
	var b [16]byte
	if _, err := io.ReadFull(rand.Reader, b[:]); err != nil { // rand.Read would end the process instead
		return "", fmt.Errorf("lock token: %w", err)
	}
	return hex.EncodeToString(b[:]), nil
}
