package locktest_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog"
	"example.com/redislock/docs/locktest"
)

// Each lock has one bug, so the summary must have one cause, and the right one.
func TestOneBugGetsOneCause(t *testing.T) {
	for _, test := range []struct {
		finding, cause string
		adapter        locktest.Adapter
	}{
		{"safety bug in MutualExclusion", "overwrites", overwriting.adapter()},
		{"safety bug in MutualExclusion", "too short", ttlScaledBy(0.001).adapter()},
		{"safety bug in MutualExclusion", "failed attempt deletes", deletesIfBusy.adapter()},
		{"safety bug in PauseDuringAcquire", "not atomic", deletesIfStale.adapter()},
		{"liveness bug in RedisDown", "without limit", retriesErrors.adapter()},
		{"safety bug in RedisDown", "starts while", ifDownAtStart(runWithoutLock)},
		{"liveness bug in ScriptCacheLost", "EVALSHA", loadsScriptOnce().adapter()},
		{"liveness bug in CrashDuringAcquire", "too long", ttlScaledBy(1000).adapter()},
		{"safety bug in LateRelease", "does not compare", plainDelete.adapter()},
		{"safety bug in LateRelease", "plain DEL", fallsBackToDelete.adapter()},
		{"safety bug in LateRelease", "for a moment", parts{release: deleteThenRestore}.adapter()},
		{"safety bug in LateRelease", "for a moment", restoresAfterError.adapter()},
		{"safety bug in LateRelease", "for a moment", restoresTTL.adapter()},
		{"safety bug in PauseDuringRelease", "for a moment", restoresAfterCheck.adapter()},
		{"safety bug in PauseDuringRelease", "not atomic", deletesIfSlow.adapter()},
		{"safety bug in TokenReuse", "share a token", parts{token: goroutineID}.adapter()},
		{"liveness bug in TokenReuse", "share a token", locktest.Adapter{New: overwritesToken}},
		{"liveness bug in FailedRelease", "leaves the watchdog", survivesRelease.adapter()},
		{"liveness bug in FailedRelease", "in its own process", locktest.Adapter{New: gatedLock}},
		{"safety bug in LateExtend", "ignores the reply", ignoresRefusal.adapter()},
		{"safety bug in MutualExclusion", "keep the key alive", subSecond(wholeSeconds)},
		{"safety bug in WorkOutlivesTTL", "for good", locktest.Adapter{New: oneStop, Renews: true}},
		{"liveness bug in CrashAfterRenewal", "too long", microseconds.adapter()},
		{"safety bug in FailedRenewal", "ends the watchdog", givesUp.adapter()},
		{"safety bug in FailedRenewal", "ends the watchdog", givesUpAfterRetries.adapter()},
		{"safety bug in CancelledWhileHolding", "acquire's context", endsWithContext.adapter()},
		{"safety bug in FailedRenewal", "ends the watchdog", givesUpButPings.adapter()},
		{"safety bug in LateRenewal", "atomically", bareExpireWithCounter.adapter()},
		{"liveness bug in LateExtend", "outlives", leaksOnTimeout.adapter()},
		{"liveness bug in ReleaseAfterLoss", "already ended", unbufferedStop},
		{"liveness bug in LateRelease", "retries without limit", insistsOnDelete.adapter()},
		{"safety bug in LostKey", "recreates", renewsByAcquiring(3).adapter()},
		{"safety bug in LostKey", "recreates", renewsByAcquiring(20).adapter()},
		{"safety bug in PartitionedHolder", "deadline is missing", noDeadline.adapter()},
		{"liveness bug in MutualExclusion", "outlives", calling(func() { go tickForever() })},
		{"safety bug in RedisRejectsCommands", "redis.pcall", ignoresFailedSet.adapter()},
		{"safety bug in FailedRenewal", "redis.pcall", ignoresFailedExpire.adapter()},
	} {
		t.Run(test.finding+"/"+test.cause, func(t *testing.T) {
			summary := summaryOf(t, test.adapter)
			assert.Regexp(t, test.finding+"\nlikely bug: .*"+test.cause, summary)
			assert.Equal(t, 1, strings.Count(summary, " bug in "), summary)
			assert.NotRegexp(t, "weakness in|error in", summary)
		})
	}
}

func TestConstantTokenIsOneSafetyBug(t *testing.T) {
	constantToken := parts{
		token:   func() string { return "locked" },
		acquire: hold.setNX,
		watch:   keepRenewing,
		extend:  hold.renew,
	}
	summary := summaryOf(t, constantToken.adapter())
	assert.Contains(t, summary, "unsafe, with 1 safety bug ")
	assert.Regexp(t, "LateRelease\nlikely bug: .*same value", summary)
}

func TestIndependentBugsAreAllReported(t *testing.T) {
	adapter := locktest.Adapter{ReportsLoss: true, Renews: true}
	adapter.New = func(env locktest.Env) locktest.TryLock {
		processToken := rand.Text()
		lock := plainDelete
		lock.token = func() string { return processToken }
		return lock.new(env)
	}
	summary := summaryOf(t, adapter)
	for _, scenario := range []string{"LateRelease", "TokenReuse", "LostKey", "PartitionedHolder"} {
		assert.Contains(t, summary, "safety bug in "+scenario)
	}
}

func TestConstantTokenDoesNotHideABareExpire(t *testing.T) {
	lock := parts{token: func() string { return "locked" }, acquire: hold.setNX, watch: bareExpire}
	assert.Contains(t, summaryOf(t, lock.adapter()), "safety bug in LateRenewal")
}

func TestWatchdogOfAFailedAttempt(t *testing.T) {
	lock := parts{watch: keepRenewing, acquire: func(h hold) error {
		err := h.acquire()
		if errors.Is(err, errBusy) {
			go bareExpire(h)
		}
		return err
	}}
	assert.Regexp(t, "FailedRelease\nlikely bug: a failed attempt", summaryOf(t, lock.adapter()))
}

func TestCountedHoldsAreNotIdempotent(t *testing.T) {
	summary := summaryOf(t, locktest.Adapter{New: stateless(countsHolds), Reentrant: true})
	assert.Regexp(t, "safety bug in Reentry\nlikely bug: a resent release", summary)
	assert.Regexp(t, "weakness in LostAcquireReply\nlikely bug: a resent acquire", summary)
}

func TestSlowFallbackToEvalIsNotBlamed(t *testing.T) {
	lock := parts{release: func(h hold) error {
		script := redis.NewScript(`return redis.call('DEL', KEYS[1])`)
		if script.EvalSha(h.ctx, h.Redis, []string{h.Name}).Err() == nil {
			return nil
		}
		time.Sleep(10 * time.Millisecond)
		return script.Eval(h.ctx, h.Redis, []string{h.Name}).Err()
	}}
	assert.Contains(t, summaryOf(t, lock.adapter()), "LateRelease\nlikely bug: the release does not")
}

func TestEveryFixIsInALockGo(t *testing.T) {
	source, err := os.ReadFile("causes.go")
	require.NoError(t, err)
	fixes := regexp.MustCompile(`fix\{"(.+)", "(.+)"\}`).FindAllStringSubmatch(string(source), -1)
	require.NotEmpty(t, fixes)
	for _, fix := range fixes {
		lock, err := os.ReadFile("../../" + fix[1] + "/lock.go")
		require.NoError(t, err)
		assert.Regexp(t, `\nfunc (\(l \*Lease\) )?`+fix[2]+`\(`, string(lock), fix[1])
	}
}

func TestReportShowsUnlocksError(t *testing.T) {
	broken := parts{release: func(hold) error { return errors.New("no such lease") }}
	found := problems(t, broken.adapter())
	require.Len(t, found, 1)
	assert.Contains(t, found[0].Report, "← no such lease")
}

func TestReportLabelsAnyToken(t *testing.T) {
	getThenDelete := parts{
		token: func() string { return fmt.Sprint("host-", time.Now().UnixNano()) },
		release: func(h hold) error {
			if h.Redis.Get(h.ctx, h.Name).Val() != h.token {
				return errNotHeld
			}
			return h.Redis.Del(h.ctx, h.Name).Err()
		},
	}
	report := resultOf(t, getThenDelete.adapter(), "PauseDuringRelease").Report
	assert.Contains(t, report, "GET → A's token")
}

// Bugs in the acquire and the release.
var (
	overwriting = parts{watch: keepRenewing, acquire: func(h hold) error {
		return h.Redis.Set(h.ctx, h.Name, h.token, h.TTL).Err()
	}}
	deletesIfBusy = parts{acquire: func(h hold) error {
		err := h.acquire()
		if errors.Is(err, errBusy) {
			h.Redis.Del(h.ctx, h.Name)
		}
		return err
	}}
	retriesErrors = parts{acquire: func(h hold) error {
		for {
			if err := h.acquire(); err == nil || errors.Is(err, errBusy) {
				return err
			}
			time.Sleep(time.Second)
		}
	}}
	fallsBackToDelete = parts{watch: keepRenewing, release: func(h hold) error {
		if h.release() != nil {
			return h.Redis.Del(h.ctx, h.Name).Err()
		}
		return nil
	}}
	deletesIfSlow = parts{watch: keepRenewing, release: func(h hold) error {
		start := time.Now()
		if err := h.release(); time.Since(start) < 5*time.Second {
			return err
		}
		return h.Redis.Del(h.ctx, h.Name).Err()
	}}
	plainDelete = parts{watch: keepRenewing, release: func(h hold) error {
		return h.Redis.Del(h.ctx, h.Name).Err()
	}}
	restoresAfterError = parts{release: func(h hold) error {
		if h.release() != nil {
			return deleteThenRestore(h)
		}
		return nil
	}}
	restoresTTL = parts{release: func(h hold) error {
		h.Redis.PExpire(h.ctx, h.Name, h.TTL/10)
		defer h.Redis.PExpire(h.ctx, h.Name, h.TTL)
		return h.release()
	}}
	restoresAfterCheck = parts{watch: keepRenewing, release: func(h hold) error {
		if h.Redis.Get(h.ctx, h.Name).Val() != h.token {
			return errNotHeld
		}
		return deleteThenRestore(h)
	}}
)

// deleteThenRestore deletes the key, and puts it back if it was another client's.
func deleteThenRestore(h hold) error {
	deleted, err := h.Redis.GetDel(h.ctx, h.Name).Result()
	if err != nil || deleted == h.token {
		return err
	}
	return h.Redis.SetNX(h.ctx, h.Name, deleted, h.TTL).Err()
}

// ifDownAtStart is a correct lock, except that fallback replaces it if Redis is down at the start.
func ifDownAtStart(fallback func(locktest.Env) locktest.TryLock) locktest.Adapter {
	return locktest.Adapter{New: func(env locktest.Env) locktest.TryLock {
		if env.Redis.Ping(context.Background()).Err() != nil {
			return fallback(env)
		}
		return counterLock(env)
	}}
}

func runWithoutLock(env locktest.Env) locktest.TryLock {
	nothing := func(hold) error { return nil }
	return parts{acquire: nothing, release: nothing}.new(env)
}

// gatedLock admits one caller of its process at a time, and stays closed if the release fails.
func gatedLock(env locktest.Env) locktest.TryLock {
	var closed bool
	return parts{
		acquire: func(h hold) error {
			if closed {
				return errBusy
			}
			err := h.acquire()
			closed = err == nil
			return err
		},
		release: func(h hold) error {
			err := h.release()
			closed = err != nil
			return err
		},
	}.new(env)
}

// deletesIfStale has a long TTL, and deletes a key that is older than the one it was asked for.
var deletesIfStale = parts{acquire: func(h hold) error {
	if left := h.Redis.PTTL(h.ctx, h.Name).Val(); left > 0 && left < h.TTL/2 {
		h.Redis.Del(h.ctx, h.Name)
	}
	h.TTL += h.TTL / 2
	return h.acquire()
}}

// ttlScaledBy acquires the lock with a TTL in the wrong unit. Its Extend is correct.
func ttlScaledBy(factor float64) parts {
	return parts{extend: hold.renew, acquire: func(h hold) error {
		h.TTL = time.Duration(float64(h.TTL) * factor)
		return h.acquire()
	}}
}

func loadsScriptOnce() parts {
	script := redis.NewScript(
		`return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1])`)
	var once sync.Once
	return parts{release: func(h hold) error {
		once.Do(func() { script.Load(h.ctx, h.Redis) })
		return script.EvalSha(h.ctx, h.Redis, []string{h.Name}, h.token).Err()
	}}
}

// overwritesToken refuses a second caller in its process, but only after replacing the token.
func overwritesToken(env locktest.Env) locktest.TryLock {
	var token string
	var held bool
	return parts{
		acquire: func(h hold) error {
			token = h.token
			if held {
				return errBusy
			}
			err := h.acquire()
			held = err == nil
			return err
		},
		release: func(h hold) error {
			held = false
			h.token = token
			return h.release()
		},
	}.new(env)
}

// countsHolds is a reentrant lock that keeps the nesting depth in Redis.
func countsHolds(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	const script = `
		if redis.call('EXISTS', KEYS[1]) > redis.call('HEXISTS', KEYS[1], ARGV[1]) then return end
		if redis.call('HINCRBY', KEYS[1], ARGV[1], ARGV[2]) <= 0 then redis.call('DEL', KEYS[1]) end
		return redis.call('PEXPIRE', KEYS[1], ARGV[3])`
	owner := rand.Text()
	add := func(n int) error {
		ctx := context.WithoutCancel(ctx)
		env.Redis.Exists(ctx, env.Name) // so that the fault has to move past the first command
		return env.Redis.Eval(ctx, script, []string{env.Name}, owner, n, env.TTL.Milliseconds()).Err()
	}
	var lock locktest.Lock
	lock.Unlock = func(context.Context) error { return add(-1) }
	lock.Reenter = func(context.Context) (locktest.Lock, error) { return lock, add(1) }
	return lock.Reenter(ctx)
}

// Bugs in Extend and in the watchdog.
var (
	ignoresRefusal = parts{extend: func(h hold, ttl time.Duration) error {
		if err := h.renew(ttl); !errors.Is(err, errNotHeld) {
			return err
		}
		return nil
	}}
	survivesRelease = parts{watch: keepRenewing, stopsIfOK: true}
	endsWithContext = parts{watch: keepRenewing, sharesCancel: true}
	givesUp         = parts{watch: renewUntilError}
	givesUpButPings = parts{watch: func(h hold) {
		renewUntilError(h)
		for h.sleep(time.Second) {
			h.Redis.Ping(h.ctx)
		}
	}}
	bareExpireWithCounter = parts{watch: bareExpire, acquire: func(h hold) error {
		h.Redis.Set(h.ctx, "counter", 1, 24*time.Hour)
		return h.acquire()
	}}
	leaksOnTimeout = parts{extend: func(h hold, ttl time.Duration) error {
		result := make(chan error)
		go func() { result <- h.renew(ttl) }()
		select {
		case err := <-result:
			return err
		case <-time.After(time.Second):
			return context.DeadlineExceeded
		}
	}}
	givesUpAfterRetries = parts{watch: func(h hold) {
		for h.sleep(h.TTL / 3) {
			if first := h.renew(h.TTL); first != nil && h.renew(h.TTL) != nil {
				return
			}
		}
	}}
	noDeadline = parts{reportsLoss: true, watch: func(h hold) {
		renewUntilError(h)
		h.lost()
	}}
	insistsOnDelete = parts{watch: keepRenewing, release: func(h hold) error {
		for {
			if ok, err := watchdog.Release(h.ctx, h.Redis, h.Name, h.token); ok || err != nil {
				return err
			}
			time.Sleep(time.Second)
		}
	}}
	microseconds = parts{watch: func(h hold) {
		for h.sleep(h.TTL / 3) {
			_ = h.renew(1000 * h.TTL)
		}
	}}
	wholeSeconds = parts{watch: func(h hold) {
		for h.sleep(h.TTL / 3) {
			h.Redis.Do(h.ctx, "EXPIRE", h.Name, int(h.TTL.Seconds()))
		}
	}}
)

// renewsByAcquiring renews n times in each TTL, and acquires a missing key again.
func renewsByAcquiring(n time.Duration) parts {
	return parts{reportsLoss: true, watch: func(h hold) {
		deadline := time.AfterFunc(h.TTL/2, h.lost)
		for h.sleep(h.TTL / n) {
			if h.renew(h.TTL) != nil && h.acquire() != nil {
				return
			}
			deadline.Reset(h.TTL / 2)
		}
	}}
}

func bareExpire(h hold) {
	for h.sleep(h.TTL / 3) {
		h.Redis.PExpire(h.ctx, h.Name, h.TTL)
	}
}

func renewUntilError(h hold) {
	for h.sleep(h.TTL / 3) {
		if h.renew(h.TTL) != nil {
			return
		}
	}
}

func subSecond(p parts) locktest.Adapter {
	adapter := p.adapter()
	adapter.TTL = 600 * time.Millisecond
	return adapter
}

// oneStop has one context for all the watchdogs of a process.
func oneStop(env locktest.Env) locktest.TryLock {
	ctx, stop := context.WithCancel(context.Background())
	return parts{
		watch: func(h hold) {
			h.ctx = ctx
			keepRenewing(h)
		},
		release: func(h hold) error {
			stop()
			return h.release()
		},
	}.new(env)
}

// unbufferedStop stops its watchdog by sending on a channel that the watchdog may have left.
var unbufferedStop = locktest.Adapter{Renews: true, New: stateless(
	func(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
		stop := make(chan struct{})
		return parts{
			watch: func(h hold) {
				for !errors.Is(h.renew(h.TTL), errNotHeld) {
					select {
					case <-stop:
						return
					case <-time.After(h.TTL / 3):
					}
				}
			},
			release: func(h hold) error {
				stop <- struct{}{}
				return h.release()
			},
			stopsLast: true,
		}.new(env)(ctx)
	},
)}
