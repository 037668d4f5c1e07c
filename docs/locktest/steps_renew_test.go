package locktest_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	watchdog "example.com/redislock/04-watchdog"
	"example.com/redislock/docs/locktest"
)

// Without Renews, no scenario would look at the renewals, so there must be no verdict.
func TestUndeclaredWatchdogIsAnError(t *testing.T) {
	for name, lock := range map[string]func(locktest.Env) locktest.TryLock{
		"correct":                    chapter("04"),
		"renews other clients' keys": parts{watch: bareExpire}.new,
		"renews once":                stateless(getThenExpire),
		"reads a global client":      globalClientLock(),
	} {
		t.Run(name, func(t *testing.T) {
			_, err := locktest.Run(t, locktest.Adapter{New: lock})
			assert.ErrorContains(t, err, "set Adapter.Renews")
		})
	}
}

func TestBackgroundCommandsAreNotAWatchdog(t *testing.T) {
	heartbeat := func(h hold) {
		for h.sleep(h.TTL / 3) {
			h.Redis.Set(h.ctx, "alive:"+h.token, 1, h.TTL)
			h.Redis.Get(h.ctx, h.Name)
		}
	}
	t.Run("correct lock", func(t *testing.T) {
		assert.Empty(t, problems(t, locktest.Adapter{New: parts{watch: heartbeat}.new}))
	})
	t.Run("TTL too long", func(t *testing.T) {
		lock := ttlScaledBy(1000)
		lock.watch = heartbeat
		assert.Contains(t, summaryOf(t, locktest.Adapter{New: lock.new}), "too long")
	})
}

func TestLeaderLoopPasses(t *testing.T) {
	for _, ttl := range []time.Duration{0, time.Minute} {
		adapter := locktest.Adapter{New: stateless(lead), TTL: ttl, Renews: true, ReportsLoss: true}
		t.Run(fmt.Sprint(ttl), func(t *testing.T) { assert.Empty(t, problems(t, adapter)) })
	}
}

// lead runs the leader loop of docs/lifting.md, and returns when its work first starts.
func lead(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	ctx, cancel := context.WithCancel(ctx)
	elected := make(chan context.Context, 1)
	work := func(ctx context.Context) error {
		select {
		case elected <- ctx:
		default:
		}
		<-ctx.Done()
		return nil
	}
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for ctx.Err() == nil {
			_ = watchdog.Do(ctx, env.Redis, env.Name, env.TTL, work)
			hold{ctx: ctx}.sleep(time.Second)
		}
	}()
	stop := func(context.Context) error {
		cancel()
		<-stopped
		return nil
	}
	select {
	case term := <-elected:
		return locktest.Lock{Unlock: stop, Lost: term.Done()}, nil
	case <-time.After(env.TTL / 10):
		_ = stop(ctx)
		return locktest.Lock{}, errBusy
	}
}

func TestNewAcquireIsNotALateRenewal(t *testing.T) {
	// Each attempt extends the status key, which does not hold the lock.
	lock := withStatusKey(30*time.Second, 30*time.Second)
	adapter := acquiringAgain(lock, func(h hold) { h.lost() }).adapter()
	for _, scenario := range []string{"LateRenewal", "LateExtend"} {
		result := resultOf(t, adapter, scenario)
		assert.Equal(t, locktest.Passed, result.Status, result.Report)
	}
}

func TestNewAcquireDoesNotHideALateRenewal(t *testing.T) {
	// B's other keys expire on time, whatever happens to the lock's key.
	lock := parts{extend: hold.renew, acquire: func(h hold) error {
		h.Redis.Set(h.ctx, "alive:"+h.token, 1, h.TTL)
		h.Redis.Set(h.ctx, "last attempt", h.token, time.Second)
		return h.acquire()
	}}
	for name, afterRefusal := range map[string]func(hold){
		"does not tell the holder":  func(hold) {},
		"tells the holder too late": func(h hold) { time.AfterFunc(h.TTL*3/5, h.lost) },
		"extends B's key": func(h hold) {
			h.lost()
			h.Redis.PExpire(h.ctx, h.Name, h.TTL*3/5) // It still expires before C tries.
		},
		"overwrites B's key": func(h hold) {
			h.lost()
			h.Redis.SetXX(h.ctx, h.Name, h.token, redis.KeepTTL)
		},
		"overwrites B's key for a moment": func(h hold) {
			h.lost()
			holder := h.Redis.Get(h.ctx, h.Name).Val()
			h.Redis.SetXX(h.ctx, h.Name, h.token, redis.KeepTTL)
			h.Redis.SetXX(h.ctx, h.Name, holder, redis.KeepTTL)
		},
		"deletes B's key": func(h hold) {
			h.lost()
			h.Redis.Del(h.ctx, h.Name)
		},
	} {
		t.Run(name, func(t *testing.T) {
			result := resultOf(t, acquiringAgain(lock, afterRefusal).adapter(), "LateRenewal")
			assert.Equal(t, locktest.Failed, result.Status)
			assert.Contains(t, result.Report, "A renewed a key that belonged to B")
		})
	}
}

// acquiringAgain adds a watchdog that calls afterRefusal when a renewal fails, and then waits for
// the lock with a new token.
func acquiringAgain(lock parts, afterRefusal func(hold)) parts {
	lock.watch = func(h hold) {
		for lock.extend(h, h.TTL) == nil {
			if !h.sleep(h.TTL / 3) {
				return
			}
		}
		afterRefusal(h)
		h.token = rand.Text()
		for h.sleep(h.TTL / 47) { // never at the instant of C's attempt
			if lock.acquire(h) == nil {
				return
			}
		}
	}
	return lock
}
