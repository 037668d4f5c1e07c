package fair

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// request is a script that runs for one lock. One rule holds for all requests:
//
//	Redis or the network says   it means                               so
//	an answer                   done                                   return it
//	"not now"                   nothing has been done                  ask again after a pause
//	nothing                     it has been done, or not, or not yet   ask again: a script that runs twice counts once
//	any other error             nothing has been done, nor will it be  return it
type request struct {
	rdb        redis.UniversalClient
	words      []any
	last       *once     // the copy that was sent last
	started    time.Time // Redis has not run the script before this
	mayHaveRun bool      // a copy got no answer. Redis may have run it, or may run it later
}

// notNow reports whether Redis has said "not now". It may say something else a moment later.
func notNow(err error) bool {
	return slices.ContainsFunc([]string{
		"LOADING", "READONLY", "CLUSTERDOWN", "TRYAGAIN", "BUSY", "MASTERDOWN", "NOREPLICAS", "max number of clients reached",
	}, func(text string) bool {
		return redis.HasErrorPrefix(err, text) || strings.Contains(err.Error(), ": -"+text) // Redis 6 says it inside a script's error
	})
}

// freeTries is how often a request is sent again without a pause if its connection was broken: the next may be sound.
const freeTries = 3

// newRequest makes a request of a script that takes the lock's key and token.
func newRequest(rdb redis.UniversalClient, text, key, token string, args ...any) *request {
	words := append(make([]any, 0, 5+len(args)), "EVAL", text, 1, redisKey(key), token)
	return &request{rdb: rdb, words: append(words, args...)}
}

// ask sends the request until Redis answers it or ctx ends. Then the error is one that may pass. The renewals of
// chapters 4 to 7 make their pauses themselves, and ask with nil.
func (r *request) ask(ctx context.Context, pauses *backoff) (any, error) {
	var trouble error
	for stale, free := 0, 0; ; {
		if !r.mayHaveRun {
			r.started = time.Now()
		}
		r.last = newOnce(ctx, r.words)
		err := r.last.send(ctx, r.rdb)
		answered := err != nil && errors.As(err, new(redis.Error))
		if err == nil || answered && !notNow(err) || errors.Is(err, redis.ErrClosed) {
			return r.last.Val(), err
		}
		lost := !answered && r.last.written()
		r.mayHaveRun = r.mayHaveRun || lost
		if !lost && ended(ctx) == nil { // at the end go-redis only says that the time is over
			trouble = err
		}
		// go-redis drops a connection that is broken, or that leads to a server that has become a replica.
		if readOnly := redis.IsReadOnlyError(err); (lost || readOnly) && ended(ctx) == nil {
			if idle := int(r.rdb.PoolStats().IdleConns); stale == 0 && idle > 0 {
				free = idle + 1 // all idle connections may be broken, and then comes a new one
			}
			if stale < free || lost && stale < freeTries {
				stale++
				continue
			}
		}
		if pauses == nil || pauses.wait(ctx, 0) != nil {
			if trouble == nil {
				trouble = r.reason(ctx, err)
			}
			return nil, temporary{trouble}
		}
	}
}

// temporary is an error that may pass by itself.
type temporary struct{ error }

func (p temporary) Unwrap() error { return p.error }

// reason says why there has been no answer.
func (r *request) reason(ctx context.Context, err error) error {
	var timeout net.Error
	if silent := errors.Is(err, context.Canceled) || errors.As(err, &timeout) && timeout.Timeout(); !silent || ended(ctx) == nil {
		return err
	}
	client, ok := r.rdb.(interface{ Options() *redis.Options })
	if ok && !r.last.written() && int(r.rdb.PoolStats().TotalConns) >= client.Options().PoolSize {
		return redis.ErrPoolTimeout
	}
	if !r.last.written() {
		return fmt.Errorf("no connection: %w", silence(ctx))
	}
	return silence(ctx)
}

// silence says that there has been no answer until ctx ended.
func silence(ctx context.Context) error {
	why := context.Cause(ctx)
	if _, ours := why.(noAnswer); ours || why == context.DeadlineExceeded {
		return why
	}
	return ended(ctx)
}

// unexpected is the error of an answer that no script gives. A proxy or a hook may have changed it.
func unexpected(answer any) error { return fmt.Errorf("unexpected answer %#v", answer) }

// within bounds a call, and says so in its cause.
func within(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, limit, noAnswer(limit))
}

// noAnswer is the time for which Redis has been silent.
type noAnswer time.Duration

func (n noAnswer) Error() string { return fmt.Sprintf("no answer within %v", time.Duration(n)) }

// withContextError adds the context's error to err, which is often just "i/o timeout".
func withContextError(ctx context.Context, err error) error {
	why := ended(ctx)
	if why == nil || errors.Is(err, why) {
		return err
	}
	return fmt.Errorf("%w: %w", why, err)
}

// ended is ctx.Err(), but looks at the clock, too: go-redis' connection has the same deadline, and may notice it before ctx does.
func ended(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}
