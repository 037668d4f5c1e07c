package spotthebug

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// renewLease resets the lock's TTL.
func renewLease(ctx context.Context, rdb *redis.Client, key string) (bool, error) {
	return rdb.PExpire(ctx, key, ttl).Result()
}

// extendUntil extends the lease until end and reports whether it succeeded.
func extendUntil(ctx context.Context, rdb *redis.Client, key, token string,
	end time.Time) (bool, error) {
	remaining := time.Until(end)
	reply, err := rdb.Eval(ctx, extendScript, []string{key}, token, remaining.Milliseconds()).Int()
	return reply == 1, err
}

// extendUntilFixed rejects a time in the past without sending anything.
func extendUntilFixed(ctx context.Context, rdb *redis.Client, key, token string,
	end time.Time) (bool, error) {
	remaining := time.Until(end)
	if remaining < time.Millisecond {
		return false, fmt.Errorf("cannot extend a lease by %v", remaining)
	}
	reply, err := rdb.Eval(ctx, extendScript, []string{key}, token, remaining.Milliseconds()).Int()
	return reply == 1, err
}

// leaseUntil renews the lease and returns the holder's new deadline.
func leaseUntil(ctx context.Context, rdb *redis.Client, key, token string) (time.Time, error) {
	held, err := renew(ctx, rdb, key, token)
	if err != nil || !held {
		return time.Time{}, cmp.Or(err, errLost)
	}
	return time.Now().Add(ttl), nil
}

// leaseUntilFixed counts from the send time, because Redis cannot have reset the TTL earlier.
func leaseUntilFixed(ctx context.Context, rdb *redis.Client, key, token string) (time.Time, error) {
	sent := time.Now()
	held, err := renew(ctx, rdb, key, token)
	if err != nil || !held {
		return time.Time{}, cmp.Or(err, errLost)
	}
	return sent.Add(ttl - ttl/100), nil
}

// keepAlive renews the lease every third of the TTL until ctx is cancelled.
func keepAlive(ctx context.Context, rdb *redis.Client, key, token string) {
	tick := time.NewTicker(ttl / 3)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			if held, err := renew(ctx, rdb, key, token); err != nil || !held {
				log.Printf("lock %s was not renewed: %v", key, err)
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// keepAliveFixed calls lost when Redis reports that the lock is gone or, if Redis does not reply,
// before the key can expire.
func keepAliveFixed(ctx context.Context, rdb *redis.Client, key, token string,
	acquireSent time.Time, lost context.CancelCauseFunc) {
	deadline := time.AfterFunc(time.Until(acquireSent.Add(ttl-ttl/100)), func() { lost(errLost) })
	defer deadline.Stop()
	tick := time.NewTicker(ttl / 3)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			sent := time.Now()
			held, err := renew(ctx, rdb, key, token)
			switch {
			case err != nil: // The outcome is unknown, so the old deadline stands.
			case held:
				deadline.Reset(time.Until(sent.Add(ttl - ttl/100)))
			default:
				lost(errLost)
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// watchdogs renews the leases of this process.
type watchdogs struct {
	rdb     *redis.Client
	mu      sync.Mutex
	cancels map[string]context.CancelFunc
}

func (d *watchdogs) start(key, token string) {
	ctx, cancel := context.WithCancel(context.Background())
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cancels[key] = cancel
	go keepAlive(ctx, d.rdb, key, token)
}

func (d *watchdogs) stop(key string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if cancel := d.cancels[key]; cancel != nil {
		cancel()
		delete(d.cancels, key)
	}
}

// startWatchdog returns a function that stops only this acquisition's watchdog.
func startWatchdog(rdb *redis.Client, key, token string,
	acquireSent time.Time, lost context.CancelCauseFunc) (stop context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	go keepAliveFixed(ctx, rdb, key, token, acquireSent, lost)
	return cancel
}
