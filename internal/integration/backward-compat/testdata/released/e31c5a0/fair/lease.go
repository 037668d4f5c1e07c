package fair

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// lease is our key at one Redis: take it, renew it, know until when it is safe, free it. One goroutine at a time may do so.
type lease struct {
	rdb        redis.UniversalClient
	key, token string
	pauses     func() *backoff
	valid      atomic.Pointer[validity] // nil until Redis has granted the key

	release *request // nil until the first
	freed   bool     // Redis has answered the release
	answer  error    // what this answer means

	// A request that got no answer may still arrive, even after a later one. If it asked for 5 seconds, the key then has 5
	// seconds left. So the lease never counts on more than the shortest such request.
	shortestUnanswered time.Duration
}

// validity is what a lease is worth: Redis keeps the key for ttl, counted from start or from a moment after it.
type validity struct {
	start time.Time
	ttl   time.Duration
	lost  error // ErrExpired or ErrStolen, if Redis has said so
}

// until is when the holder has to stop. The key lives a little longer: one percent for clocks that don't run equally fast, and
// two milliseconds for the stopping.
func (v validity) until() time.Time { return v.start.Add(v.ttl - margin(v.ttl)) }

func margin(ttl time.Duration) time.Duration { return ttl/100 + 2*time.Millisecond }

func newLease(rdb redis.UniversalClient, key, token string, pauses func() *backoff) *lease {
	return &lease{rdb: rdb, key: key, token: token, pauses: pauses, shortestUnanswered: forever}
}

// validity is what the lease is worth now. Anybody may ask.
func (l *lease) validity() validity {
	if granted := l.valid.Load(); granted != nil {
		return *granted
	}
	return validity{}
}

// take asks for the key until the limit is over.
func (l *lease) take(ctx context.Context, limit, ttl time.Duration, pauses *backoff) error {
	ctx, cancel := within(ctx, limit)
	defer cancel()
	return l.acquire(ctx, ttl, pauses)
}

// acquire asks for the key.
func (l *lease) acquire(ctx context.Context, ttl time.Duration, pauses *backoff) error {
	r := pauses.place.request(l, ttl)
	answer, err := r.ask(ctx, pauses)
	left, taken := answer.(int64)
	granted := validity{start: r.started, ttl: ttl.Truncate(time.Millisecond)}
	switch {
	case err != nil: // see below
	case taken:
		// PTTL rounds down, and answers -1 for a key without a TTL: then nobody knows how long it will stay.
		err = takenFor{ErrNotAcquired, time.Duration(left+1) * time.Millisecond}
	case answer != "OK":
		err, r.mayHaveRun = unexpected(answer), true
	case !inFuture(granted.until()):
		err, r.mayHaveRun = errTooLate, true
	default:
		l.valid.Store(&granted)
		return nil
	}
	if r.mayHaveRun {
		inBackground(func() error { return l.takeBack(ctx, r) })
		err = uncertain{err}
	}
	return err
}

// uncertain is an error after which Redis may have done what it was asked, or may do so later.
type uncertain struct{ error }

func (u uncertain) Unwrap() error { return u.error }

var errTooLate = temporary{errors.New("the answer came after the lease")}

// takeBack removes what a failed attempt may have left: it would block everybody for a ttl. First go-redis has to finish the
// request, so that the clean-up can't overtake it. A copy that arrives even later stays.
func (l *lease) takeBack(ctx context.Context, r *request) error {
	<-r.last.finished
	ctx, cancel := within(context.WithoutCancel(ctx), unlockTime)
	defer cancel()
	_, err := l.askRelease(ctx)
	return err
}

// renew starts the ttl again, if the key is still ours.
func (l *lease) renew(ctx context.Context, ttl time.Duration) error {
	asked := validity{start: time.Now(), ttl: ttl.Truncate(time.Millisecond)}
	l.shortenAtOnce(asked)
	r := newRequest(l.rdb, extendScript, l.key, l.token, ttl.Milliseconds())
	answer, err := r.ask(ctx, nil)
	if r.mayHaveRun {
		l.shortestUnanswered = min(l.shortestUnanswered, asked.ttl)
	}
	switch {
	case err != nil: // this is no loss: the key is still there
	case answer == done:
		l.valid.Store(&validity{start: r.started, ttl: min(asked.ttl, l.shortestUnanswered)})
	case answer == keyGone:
		err = l.lose(ErrExpired)
	case answer == keyNotOurs:
		err = l.lose(ErrStolen)
	default:
		err = unexpected(answer)
	}
	return err
}

func (l *lease) lose(why error) error {
	l.valid.Store(&validity{start: time.Now(), lost: why})
	return why
}

// shortenAtOnce is called before a renewal. Redis may carry it out at any time from now on, whether we hear of it or not. So a
// shorter ttl counts at once, and a longer one when Redis has confirmed it.
func (l *lease) shortenAtOnce(asked validity) {
	if asked.until().Before(l.validity().until()) {
		l.valid.Store(&asked)
	}
}

// free deletes the key, if it is still ours. Once Redis has answered, it repeats what that means.
func (l *lease) free(ctx context.Context) error {
	if l.freed {
		return l.answer
	}
	answer, err := l.askRelease(ctx)
	switch {
	case err != nil:
		return err
	case answer == done:
	case l.release.mayHaveRun && inFuture(l.validity().until()): // the key can't have expired yet: an earlier copy has deleted it
	case answer == keyGone:
		l.answer = ErrExpired
	case answer == keyNotOurs:
		l.answer = ErrStolen
	default:
		return unexpected(answer)
	}
	l.freed = true
	return l.answer
}

// inFuture reports whether a moment is still to come, by both of the machine's clocks: the monotonic one stands still while it sleeps.
func inFuture(moment time.Time) bool {
	now := time.Now()
	return now.Before(moment) && now.Round(0).Before(moment.Round(0))
}
