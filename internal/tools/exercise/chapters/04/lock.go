// Package exercise is the reference solution to the exercise of chapter 04.
package exercise

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"
)

// Renew resets the TTL of a lock that was acquired with SET key token NX PX.
//
//   - If the key has expired or holds another token, it returns false and
//     changes nothing, even if the client pauses inside Renew.
//   - If Redis fails, it returns the error.
func Renew(ctx context.Context, rdb *redis.Client, key, token string,
	ttl time.Duration) (renewed bool, err error) {
	const script = `
		if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
		return redis.call('PEXPIRE', KEYS[1], ARGV[2])`
	return rdb.Eval(ctx, script, []string{key},
		token, ttl.Milliseconds()).Bool()
}

// Watch starts a watchdog for a lock whose SET was sent at start. It returns
// at once, with a child of ctx for the holder's work.
//
//   - It renews the lease in the background until that context is cancelled.
//   - It survives an outage that lasts up to a tenth of ttl.
//   - It cancels the context as soon as a renewal finds the lock lost.
//   - It cancels the context before the key can expire. Replies may be slow,
//     and a call to Redis may block forever, regardless of its context.
func Watch(ctx context.Context, rdb *redis.Client, key, token string,
	start time.Time, ttl time.Duration) context.Context {
	held, cancel := context.WithCancel(ctx)
	validity := ttl - ttl/100 // a margin for clock drift
	deadline := time.AfterFunc(validity-time.Since(start), cancel)
	go func() {
		defer deadline.Stop()
		defer cancel()
		for {
			select {
			case <-held.Done():
				return
			case <-time.After(ttl / 3):
			}
			sent := time.Now()
			renewed, err := Renew(held, rdb, key, token, ttl)
			if err != nil {
				continue // The outcome is unknown, so keep the old deadline.
			}
			if !renewed {
				return
			}
			deadline.Reset(validity - time.Since(sent))
		}
	}()
	return held
}
