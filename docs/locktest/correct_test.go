package locktest_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/docs/locktest"
)

var (
	errBusy    = errors.New("busy")
	errNotHeld = errors.New("not held")
)

// These locks share no code with the chapters, and each uses different commands.
func TestNoFalseAlarms(t *testing.T) {
	for name, adapter := range map[string]locktest.Adapter{
		"transaction": {New: transactionLock},
		"counter":     {New: counterLock, Extends: true},
		"hash":        {New: hashLock, Renews: true, ReportsLoss: true},
	} {
		for _, ttl := range []time.Duration{100 * time.Millisecond, time.Second, 0, time.Hour} {
			adapter.TTL = ttl
			t.Run(fmt.Sprint(name, "/", ttl), func(t *testing.T) { locktest.Test(t, adapter) })
		}
	}
}

// Each of these locks is correct, but does something that locktest could mistake for a bug.
func TestUnusualLocksPass(t *testing.T) {
	for name, adapter := range map[string]locktest.Adapter{
		"plain watchdog": parts{watch: keepRenewing}.adapter(),
		"release retries until it succeeds": parts{release: func(h hold) error {
			for h.release() != nil {
				time.Sleep(time.Second)
			}
			return nil
		}}.adapter(),
		"release retries after the TTL": parts{release: func(h hold) error {
			if h.release() == nil {
				return nil
			}
			time.Sleep(h.TTL)
			return h.release()
		}}.adapter(),
		"late release sends nothing":        {New: stateless(skipsLateRelease)},
		"one mutex for renewal and release": withMutex(writesOtherKeys),
		"watchdog reads a global client":    {New: globalClientLock(), Renews: true},
		"checks the reply of redis.pcall":   checksEveryPcall.adapter(),
		"owned by a goroutine":              {New: stateless(goroutineOwnedLock)},

		"does not start without Redis": ifDownAtStart(func(locktest.Env) locktest.TryLock {
			return nil
		}),
		"panics without Redis": ifDownAtStart(func(locktest.Env) locktest.TryLock { panic("down") }),
		"returns a broken locker without Redis": ifDownAtStart(func(locktest.Env) locktest.TryLock {
			return calling(func() { panic("nil locker") }).New(locktest.Env{})
		}),
		"connects in the background": ifDownAtStart(func(locktest.Env) locktest.TryLock {
			return calling(tickForever).New(locktest.Env{})
		}),
		"waits for Redis": ifDownAtStart(func(env locktest.Env) locktest.TryLock {
			for env.Redis.Ping(context.Background()).Err() != nil {
				time.Sleep(10 * time.Second)
			}
			return counterLock(env)
		}),
	} {
		t.Run(name, func(t *testing.T) { locktest.Test(t, adapter) })
	}
}

func TestThousandsOfRenewalsAreNotASpin(t *testing.T) {
	frequent := parts{watch: func(h hold) {
		for h.sleep(h.TTL / 700) {
			h.Redis.PExpire(h.ctx, h.Name, h.TTL) // not a script, for speed
		}
	}}
	assert.Equal(t, locktest.Passed, resultOf(t, frequent.adapter(), "WorkOutlivesTTL").Status)
}

// A timer that passes from one synctest bubble to another is a fatal error.
func TestPooledTimersPass(t *testing.T) {
	locktest.EnableFlush(t)
	timers := sync.Pool{New: func() any { return time.NewTimer(time.Hour) }}
	useTimer := func() {
		timer := timers.Get().(*time.Timer)
		timer.Reset(time.Microsecond)
		<-timer.C
		timers.Put(timer)
	}
	useTimer() // as the package's other tests would
	locktest.Test(t, calling(useTimer))
	useTimer()
}

func skipsLateRelease(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	expiry := time.Now().Add(env.TTL)
	return parts{release: func(h hold) error {
		if time.Now().After(expiry) {
			return errNotHeld
		}
		return h.release()
	}}.new(env)(ctx)
}

var writesOtherKeys = parts{extend: hold.renew, release: func(h hold) error {
	for _, key := range []string{"a", "b", "c"} { // Other writes must not prolong a pause.
		h.Redis.Set(h.ctx, key, h.token, time.Hour)
	}
	return h.release()
}}

// globalClientLock assigns a shared client in every call, as README.md advises.
func globalClientLock() func(locktest.Env) locktest.TryLock {
	var global atomic.Pointer[redis.Client]
	return parts{
		acquire: func(h hold) error {
			global.Store(h.Redis)
			return h.acquire()
		},
		release: func(h hold) error {
			global.Store(h.Redis)
			return h.release()
		},
		watch: func(h hold) {
			for h.sleep(h.TTL / 3) {
				h.Redis = global.Load()
				_ = h.renew(h.TTL)
			}
		},
	}.new
}

// goroutineOwnedLock can be released only by the goroutine that acquired it.
func goroutineOwnedLock(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	owner := goroutineID()
	return parts{release: func(h hold) error {
		if goroutineID() != owner {
			return errNotHeld
		}
		return h.release()
	}}.new(env)(ctx)
}

// transactionLock uses no Lua: it releases with WATCH and MULTI, and rolls back a failed acquire.
func transactionLock(env locktest.Env) locktest.TryLock {
	return func(ctx context.Context) (locktest.Lock, error) {
		token := rand.Text()
		unlock := func(ctx context.Context) error {
			ctx = context.WithoutCancel(ctx)
			return env.Redis.Watch(ctx, func(tx *redis.Tx) error {
				if tx.Get(ctx, env.Name).Val() != token {
					return errNotHeld
				}
				pipe := tx.TxPipeline()
				pipe.Del(ctx, env.Name)
				_, err := pipe.Exec(ctx)
				return err
			}, env.Name)
		}
		if ok, err := env.Redis.SetNX(ctx, env.Name, token, env.TTL).Result(); !ok {
			return locktest.Lock{}, errors.Join(errBusy, err, unlock(ctx))
		}
		return locktest.Lock{Unlock: unlock}, nil
	}
}

var (
	setIfFree = redis.NewScript(`
		redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2])
		return redis.call('GET', KEYS[1]) == ARGV[1]`)
	expireIfHeld = redis.NewScript(`
		return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('PEXPIRE', KEYS[1], ARGV[2])`)
)

// counterLock gets its tokens from INCR, uses EVALSHA, and releases by setting a TTL of zero.
func counterLock(env locktest.Env) locktest.TryLock {
	return func(ctx context.Context) (locktest.Lock, error) {
		token, err := env.Redis.Incr(ctx, "tokens").Result()
		if err != nil {
			return locktest.Lock{}, err
		}
		run := func(ctx context.Context, script *redis.Script, ttl time.Duration) error {
			return script.Run(ctx, env.Redis, []string{env.Name}, token, ttl.Milliseconds()).Err()
		}
		lock := locktest.Lock{
			Unlock: func(ctx context.Context) error {
				return run(context.WithoutCancel(ctx), expireIfHeld, 0)
			},
			Extend: func(ctx context.Context, ttl time.Duration) error {
				if ttl < time.Millisecond {
					return errors.New("invalid TTL")
				}
				return run(ctx, expireIfHeld, ttl)
			},
		}
		return lock, run(ctx, setIfFree, env.TTL)
	}
}

const (
	hashRenew = `
		return redis.call('HEXISTS', KEYS[1], ARGV[1]) == 1
			and redis.call('PEXPIRE', KEYS[1], ARGV[2])`
	hashAcquire = `
		if redis.call('EXISTS', KEYS[1]) == 0 then redis.call('HSET', KEYS[1], ARGV[1], 1) end` +
		hashRenew
)

// hashLock stores its token as a hash field, so that HDEL is a safe release. It has a watchdog, and
// holds a mutex during its commands.
func hashLock(env locktest.Env) locktest.TryLock {
	validity := env.TTL * 98 / 100
	return func(ctx context.Context) (locktest.Lock, error) {
		var mu sync.Mutex
		token := rand.Text()
		held, stop := context.WithCancel(context.Background())
		deadline := time.AfterFunc(validity, stop)
		run := func(ctx context.Context, script string) error {
			mu.Lock()
			defer mu.Unlock()
			sent := time.Now()
			keys := []string{env.Name}
			err := env.Redis.Eval(ctx, script, keys, token, env.TTL.Milliseconds()).Err()
			if err == nil {
				deadline.Reset(validity - time.Since(sent))
			}
			return err
		}
		if err := run(ctx, hashAcquire); err != nil {
			return locktest.Lock{}, err
		}
		go func() {
			for {
				select {
				case <-held.Done():
					return
				case <-time.After(env.TTL / 4):
				}
				if errors.Is(run(held, hashRenew), redis.Nil) {
					stop()
				}
			}
		}()
		unlock := func(ctx context.Context) error {
			stop()
			mu.Lock()
			defer mu.Unlock()
			return env.Redis.HDel(context.WithoutCancel(ctx), env.Name, token).Err()
		}
		return locktest.Lock{Unlock: unlock, Lost: held.Done()}, nil
	}
}
