package fair

import (
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"time"

	"github.com/redis/go-redis/v9"
)

// TryLock makes one attempt to take the lock for ttl. It returns ErrNotAcquired if somebody else holds it, or waits for it.
func (l *Locker) TryLock(ctx context.Context, key string, ttl time.Duration) (*Lock, error) {
	if err := l.check(ctx, key, ttl); err != nil {
		return nil, err
	}
	lock, err := l.attempt(ctx, key, ttl, l.pauses())
	if taken, ok := err.(takenFor); ok {
		err = taken.error
	}
	return lock, err
}

// Lock takes the lock for ttl, and waits for its turn until ctx is done. An error that ends the waiting matches
// ErrNotAcquired and the context's own error. While Redis is in trouble that may pass, such as a restart, Lock goes on for
// a while, see WithPatience, and then returns the error. The ttl starts when the lock is acquired, not when the waiting starts.
//
// A waiter is woken when its turn comes. To keep its place it also asks from time to time: at least once in each of the longest
// pauses of WithBackoff. Its place lasts for six of them.
func (l *Locker) Lock(ctx context.Context, key string, ttl time.Duration) (lock *Lock, err error) {
	if err := l.check(ctx, key, ttl); err != nil {
		return nil, err
	}
	pauses, well := l.pauses(), time.Now()
	pauses.place = l.newPlace(ttl)
	defer func() { pauses.place.end(l, key, lock) }()
	var contended error // remembered, because ctx may end inside a later attempt
	for {
		lock, err := l.attempt(ctx, key, ttl, pauses)
		var taken takenFor
		var trouble temporary
		wait := pauses.wait
		pauses.place.moves = slotMoves(err)
		switch {
		case errors.As(err, &taken):
			contended, well = taken.error, time.Now()
			wait = pauses.place.wait
			pauses.next = pauses.longest // many may wait, and Redis may get into trouble
		case errors.Is(err, redis.ErrPoolTimeout): // all connections are in use: that is waiting, and no trouble
			well = time.Now()
		case errors.As(err, &trouble) && time.Since(well) < l.patience:
		default:
			return lock, err
		}
		if ended(ctx) == nil && wait(ctx, taken.left) == nil {
			if lock := pauses.place.begin(ctx, l); lock != nil {
				return lock, nil
			}
			continue
		}
		if contended != nil && taken.error == nil {
			err = fmt.Errorf("%w: %w", contended, err)
		}
		return nil, withContextError(ctx, err)
	}
}

// takenFor is ErrNotAcquired, and how long the other owner's key has left, or 0 if nobody knows.
type takenFor struct {
	error
	left time.Duration
}

func (t takenFor) Unwrap() error { return t.error }

// backoff makes pauses that double, up to the longest.
type backoff struct {
	first, next, longest time.Duration
	place                *place // of the waiter, if it is one
}

func (l *Locker) pauses() *backoff {
	return &backoff{first: l.minWait, next: l.minWait, longest: l.maxWait}
}

// wait pauses before the next attempt, but not for much longer than the key has left. The pause is random, so that many waiters
// spread out.
func (b *backoff) wait(ctx context.Context, left time.Duration) error {
	pause := b.next/2 + mathrand.N(b.next/2+1)
	b.next = min(b.next, b.longest-b.next) + b.next // twice as long, or the longest
	if left > 0 {
		pause = min(pause, left+mathrand.N(b.first))
	}
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ended(ctx) // also if both have come
}
