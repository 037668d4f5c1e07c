package locktest_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/docs/locktest"
	"example.com/redislock/internal/harness/locks"
)

// The scenarios not listed here fail in diagnosis_test.go or in internal/examples/spotthebug.
func TestScenariosFindTheirBugs(t *testing.T) {
	for scenario, adapter := range map[string]locktest.Adapter{
		"PauseDuringAcquire":     {New: stateless(existsThenSet)},
		"RedisDown":              {New: stateless(failOpen)},
		"RedisRejectsCommands":   {New: stateless(failOpen)},
		"CrashDuringAcquire":     {New: chapter("01")},
		"LateRelease":            {New: chapter("01")},
		"LostReleaseReply":       {New: chapter("01")},
		"PauseDuringRelease":     {New: chapter("02")},
		"LostAcquireReply":       {New: chapter("02")},
		"CancelledDuringAcquire": {New: stateless(noRollback)},
		"WorkOutlivesTTL":        {New: chapter("03"), Renews: true},
		"LateRenewal":            {New: stateless(getThenExpire), Renews: true},
	} {
		t.Run(scenario, func(t *testing.T) {
			result := resultOf(t, adapter, scenario)
			assert.Equal(t, locktest.Failed, result.Status, result.Report)
			assert.Regexp(t, `(?s)>>.*(violated|weakness): .*likely bug: .*chapter 0\d-`, result.Report)
		})
	}
}

func TestTimelineAbbreviatesScripts(t *testing.T) {
	adapter := locktest.Adapter{New: counterLock, Renews: true}
	report := resultOf(t, adapter, "WorkOutlivesTTL").Report
	assert.Contains(t, report, "EVALSHA → NOSCRIPT")
	assert.NotContains(t, report, "Please use EVAL")
}

func resultOf(t *testing.T, adapter locktest.Adapter, scenario string) locktest.Result {
	t.Helper()
	results, err := locktest.Run(t, adapter)
	require.NoError(t, err)
	i := slices.IndexFunc(results, func(r locktest.Result) bool { return r.Scenario == scenario })
	require.NotEqual(t, -1, i, "no scenario %s", scenario)
	return results[i]
}

// problems returns the results that fail the caller's test.
func problems(t *testing.T, adapter locktest.Adapter) []locktest.Result {
	t.Helper()
	results, err := locktest.Run(t, adapter)
	require.NoError(t, err)
	return slices.DeleteFunc(results, func(r locktest.Result) bool {
		return r.Status == locktest.Passed || r.Status == locktest.Skipped
	})
}

type lockFunc func(context.Context, locktest.Env) (locktest.Lock, error)

// stateless returns an Adapter.New for a lock that keeps no state between acquisitions.
func stateless(tryLock lockFunc) func(locktest.Env) locktest.TryLock {
	return func(env locktest.Env) locktest.TryLock {
		return func(ctx context.Context) (locktest.Lock, error) { return tryLock(ctx, env) }
	}
}

// chapter returns an Adapter.New for a chapter's lock.go.
func chapter(number string) func(locktest.Env) locktest.TryLock {
	ch, _ := locks.ByNumber(number)
	return stateless(func(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
		lock, err := ch.Small().New(locks.Options{}, env.Redis).TryLock(ctx, env.Name, env.TTL)
		if err != nil {
			return locktest.Lock{}, err
		}
		return locktest.Lock{Unlock: lock.Unlock}, nil
	})
}

// existsThenSet checks and sets the key in two commands.
func existsThenSet(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	if env.Redis.Exists(ctx, env.Name).Val() == 1 {
		return locktest.Lock{}, errBusy
	}
	unlock := func(ctx context.Context) error { return env.Redis.Del(ctx, env.Name).Err() }
	return locktest.Lock{Unlock: unlock}, env.Redis.Set(ctx, env.Name, 1, env.TTL).Err()
}

// failOpen treats a Redis error as success.
func failOpen(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	lock, err := counterLock(env)(ctx)
	if err != nil && !errors.Is(err, redis.Nil) {
		return locktest.Lock{Unlock: func(context.Context) error { return nil }}, nil
	}
	return lock, err
}

// noRollback reports a cancellation, but keeps the key that it has set.
func noRollback(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	lock, err := counterLock(env)(ctx)
	return lock, errors.Join(err, ctx.Err())
}

// getThenExpire renews once, and checks the token in a separate command.
func getThenExpire(ctx context.Context, env locktest.Env) (locktest.Lock, error) {
	lock, err := counterLock(env)(ctx)
	if err != nil {
		return lock, err
	}
	token := env.Redis.Get(ctx, env.Name).Val()
	time.AfterFunc(env.TTL/3, func() {
		if env.Redis.Get(ctx, env.Name).Val() == token {
			env.Redis.PExpire(ctx, env.Name, env.TTL)
		}
	})
	return lock, nil
}
