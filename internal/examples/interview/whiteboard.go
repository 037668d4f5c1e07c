package interview

import (
	"context"
	"crypto/rand"
	"errors"
	mathrand "math/rand/v2"
	"time"

	"github.com/redis/go-redis/v9"
)

const ttl = 30 * time.Second

var errLost = errors.New("lock lost")

const releaseScript = `if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('DEL', KEYS[1])`

func withLock(ctx context.Context, rdb redis.UniversalClient, key string,
	work func(context.Context) error) (err error) {
	var token string
	for {
		token = rand.Text()
		err = rdb.Do(ctx, "SET", key, token, "NX", "PX", ttl.Milliseconds()).Err()
		if err == nil {
			break
		}
		if !errors.Is(err, redis.Nil) { // Nil means busy.
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(mathrand.N(200 * time.Millisecond)):
		}
	}
	defer func() {
		releaseCtx := context.WithoutCancel(ctx) // Release even if the caller has cancelled.
		released, releaseErr := rdb.Eval(releaseCtx, releaseScript, []string{key}, token).Bool()
		if !released {
			err = errors.Join(err, errLost, releaseErr)
		}
	}()
	return work(ctx)
}

// withRenewedLock is the second stage. It repeats withLock, so that the page can show a diff.
func withRenewedLock(ctx context.Context, rdb redis.UniversalClient, key string,
	work func(context.Context) error) (err error) {
	var token string
	var sent time.Time
	for {
		token = rand.Text()
		sent = time.Now()
		err = rdb.Do(ctx, "SET", key, token, "NX", "PX", ttl.Milliseconds()).Err()
		if err == nil {
			break
		}
		if !errors.Is(err, redis.Nil) { // Nil means busy.
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(mathrand.N(200 * time.Millisecond)):
		}
	}
	defer func() {
		releaseCtx := context.WithoutCancel(ctx) // Release even if the caller has cancelled.
		released, releaseErr := rdb.Eval(releaseCtx, releaseScript, []string{key}, token).Bool()
		if !released {
			err = errors.Join(err, errLost, releaseErr)
		}
	}()
	return withWatchdog(ctx, rdb, key, token, sent, work)
}

const renewScript = `if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

// withWatchdog renews the lock while work runs, and cancels the work if the lock is lost.
func withWatchdog(ctx context.Context, rdb redis.UniversalClient, key, token string,
	sent time.Time, work func(context.Context) error) error {
	const validFor = ttl - ttl/100 // a margin for clock drift
	if time.Since(sent) >= validFor {
		return errLost // The reply to SET came too late.
	}

	// A loss stops the renewals and the work. The caller can cancel only the work, which needs the
	// lock until it has returned.
	renewCtx, stopRenewing := context.WithCancelCause(context.WithoutCancel(ctx))
	workCtx, stopWork := context.WithCancelCause(ctx)
	stop := func(cause error) {
		stopRenewing(cause)
		stopWork(cause)
	}
	defer stop(nil)

	// A timer enforces the deadline, because a renewal can hang.
	expiry := time.AfterFunc(validFor-time.Since(sent), func() { stop(errLost) })
	go func() {
		defer expiry.Stop()
		for {
			select {
			case <-renewCtx.Done():
				return
			case <-time.After(ttl / 3):
			}
			sent = time.Now()
			ok, err := rdb.Eval(renewCtx, renewScript, []string{key}, token, ttl.Milliseconds()).Bool()
			switch {
			case err != nil: // The outcome is unknown, so keep the old deadline.
			case ok:
				expiry.Reset(validFor - time.Since(sent))
			default:
				stop(errLost)
			}
		}
	}()
	err := work(workCtx)
	return errors.Join(err, context.Cause(renewCtx)) // The cause is errLost or nil.
}
