package locktest_test

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/docs/locktest"
)

// calling returns a correct lock that calls fn at the start of every attempt.
func calling(fn func()) locktest.Adapter {
	tryLock := func(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
		fn()
		return counterLock(env)(ctx)
	}
	return locktest.Adapter{New: stateless(tryLock)}
}

// retrying returns a lock that waits for the holder.
func retrying(pause time.Duration) locktest.Adapter {
	tryLock := func(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
		for {
			if lock, err := existsThenSet(ctx, env); err == nil || ctx.Err() != nil {
				return lock, err
			}
			time.Sleep(pause)
		}
	}
	return locktest.Adapter{New: stateless(tryLock)}
}

// returning returns a lock whose every attempt returns an empty Lock and err.
func returning(err error) locktest.Adapter {
	tryLock := func(context.Context, locktest.Env) (locktest.Lock, error) {
		return locktest.Lock{}, err
	}
	return locktest.Adapter{New: stateless(tryLock)}
}

func tickForever() {
	for range time.Tick(time.Second) {
	}
}

// clientInGlobal returns an Adapter.New whose processes all use the client of the last one.
func clientInGlobal() func(locktest.Env) locktest.TryLock {
	var global locktest.Env
	return func(env locktest.Env) locktest.TryLock {
		global = env
		return func(ctx context.Context) (locktest.Lock, error) { return counterLock(global)(ctx) }
	}
}

// bypassingEnv returns an Adapter.New for a lock that works without the simulated Redis.
func bypassingEnv() func(locktest.Env) locktest.TryLock {
	var held atomic.Bool
	return stateless(func(context.Context, locktest.Env) (locktest.Lock, error) {
		if held.Swap(true) {
			return locktest.Lock{}, errBusy
		}
		return locktest.Lock{Unlock: func(context.Context) error {
			held.Store(false)
			return nil
		}}, nil
	})
}

func TestUnusableAdapter(t *testing.T) {
	for want, adapter := range map[string]locktest.Adapter{
		"Adapter.New is nil":       {},
		"Adapter.New returned nil": {New: func(locktest.Env) locktest.TryLock { return nil }},
		"Adapter.New panicked":     {New: func(locktest.Env) locktest.TryLock { panic("boom") }},
		"at least 100ms":           {New: counterLock, TTL: 30},
		`no scenario "Typo"`:       {New: counterLock, Skip: []string{"Typo"}},
		"Lock.Lost is nil":         {New: counterLock, ReportsLoss: true},
		"Lock.Reenter is nil":      {New: counterLock, Reentrant: true},
		"Lock.Extend is nil":       {New: transactionLock, Extends: true},
		"Lock.Unlock is nil":       returning(nil),
		"should be free: busy":     returning(errBusy),
		"TryLock panicked: boom":   calling(func() { panic("boom") }),
		"TryLock called t.Fatal":   calling(runtime.Goexit),
		"TryLock blocks":           calling(tickForever),
		"TryLock panicked: in do": {New: func(locktest.Env) locktest.TryLock {
			return locktest.FromDo(func(context.Context, func(context.Context) error) error {
				panic("in do")
			})
		}},
		"share one client":    {New: clientInGlobal()},
		"through neither":     {New: bypassingEnv()},
		"must not wait":       retrying(time.Second),
		"wait for the holder": retrying(0),
	} {
		t.Run(want, func(t *testing.T) {
			_, err := locktest.Run(t, adapter)
			assert.ErrorContains(t, err, want)
		})
	}
}

func TestStallCostsOneScenario(t *testing.T) {
	defer func(old time.Duration) { *locktest.StallTimeout = old }(*locktest.StallTimeout)
	*locktest.StallTimeout = time.Second
	outsideBubble := make(chan struct{})
	stallsOnError := parts{acquire: func(h hold) error {
		err := h.acquire()
		if redis.HasErrorPrefix(err, "OOM") {
			<-outsideBubble
		}
		return err
	}}
	found := problems(t, stallsOnError.adapter())
	require.Len(t, found, 1)
	assert.Equal(t, "RedisRejectsCommands", found[0].Scenario)
	assert.Equal(t, locktest.Errored, found[0].Status)
	assert.Contains(t, found[0].Report, "virtual time cannot advance")
	assert.Contains(t, found[0].Report, t.Name(), "the stack shows where the lock is blocked")
}

func TestLeakShowsTheGoroutine(t *testing.T) {
	result := resultOf(t, calling(func() { go tickForever() }), "MutualExclusion")
	assert.Equal(t, locktest.Failed, result.Status)
	assert.Regexp(t, `(?s)goroutine leak.*tickForever`, result.Report)
}

func TestFaultThatNeverFiresIsAnError(t *testing.T) {
	result := resultOf(t, locktest.Adapter{New: counterLock, Renews: true}, "LateRenewal")
	assert.Equal(t, locktest.Errored, result.Status)
	assert.Contains(t, result.Report, "the fault never fired")
}

func TestSkipped(t *testing.T) {
	adapter := locktest.Adapter{New: chapter("01"), Skip: []string{"LateRelease"}}
	assert.Equal(t, locktest.Skipped, resultOf(t, adapter, "LateRelease").Status)
	assert.Equal(t, locktest.Skipped, resultOf(t, adapter, "WorkOutlivesTTL").Status)
}

func TestLocalGateSkipsTokenReuse(t *testing.T) {
	gated := func(env locktest.Env) locktest.TryLock {
		var busy atomic.Bool
		return locktest.FromDo(func(ctx context.Context, work func(context.Context) error) error {
			if busy.Swap(true) {
				return errBusy
			}
			defer busy.Store(false)
			lock, err := counterLock(env)(ctx)
			if err != nil {
				return err
			}
			defer lock.Unlock(ctx)
			return work(ctx)
		})
	}
	result := resultOf(t, locktest.Adapter{New: gated}, "TokenReuse")
	assert.Equal(t, locktest.Skipped, result.Status)
}

func TestCleanupStopsBackgroundGoroutine(t *testing.T) {
	locktest.Test(t, locktest.Adapter{New: func(env locktest.Env) locktest.TryLock {
		stop := make(chan struct{})
		go func() { <-stop }()
		env.Cleanup(func() { close(stop) })
		return counterLock(env)
	}})
}

// failingOutput tests the adapter in a child process, where t must fail, and returns the output.
func failingOutput(t *testing.T, adapter locktest.Adapter) string {
	const childEnv = "LOCKTEST_CHILD"
	if os.Getenv(childEnv) != "" {
		locktest.Test(t, adapter)
		t.SkipNow()
	}
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), childEnv+"=1")
	out, err := cmd.CombinedOutput()
	require.Error(t, err)
	return string(out)
}

func TestAssertionWhileRedisIsDownIsExplained(t *testing.T) {
	out := failingOutput(t, ifDownAtStart(func(env locktest.Env) locktest.TryLock {
		t.Error("cannot connect")
		return counterLock(env)
	}))
	assert.Contains(t, out, "return nil instead")
}

func TestBugFailsTheCallersTest(t *testing.T) {
	out := failingOutput(t, locktest.Adapter{New: chapter("02")})
	assert.Contains(t, out, "--- FAIL: "+t.Name()+"/PauseDuringRelease")
	assert.Contains(t, out, "chapter 03-safe-release")
	assert.Regexp(t, `(?s)verdict: unsafe.*likely bug.*verdict: unsafe[^\n]*\nFAIL\n`, out)
	assert.NotContains(t, out, "LostReleaseReply", "it follows from PauseDuringRelease")
	assert.Contains(t, out, "failed to dial", "go-redis's logger must stay enabled")
}

func TestPassPrintsItsVerdict(t *testing.T) {
	out, err := exec.Command(os.Args[0], "-test.run=^TestMyLock$").CombinedOutput()
	require.NoError(t, err)
	assert.Contains(t, string(out), "verdict: safe\n\nnot tested: ")
}

func TestImportRegistersNoFlags(t *testing.T) {
	flag.VisitAll(func(f *flag.Flag) {
		assert.True(t, strings.HasPrefix(f.Name, "test."), "flag -%s", f.Name)
	})
}
