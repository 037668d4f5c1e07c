package judge

import (
	"context"
	"crypto/rand"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	ch01 "example.com/redislock/01-naive-setnx"
	ch02 "example.com/redislock/02-set-nx-px"
	ch03 "example.com/redislock/03-safe-release"
	ch04 "example.com/redislock/04-watchdog"
	ch05 "example.com/redislock/05-reentrant"
	ch06 "example.com/redislock/06-redlock"
	ch07 "example.com/redislock/07-failover-demo"
)

var chapters = []Solution{
	Lock01{ch01.Acquire, ch01.Release},
	Lock02{ch02.Acquire, ch02.Release, ch02.Do, ch02.ErrLost},
	Lock03{ch03.Acquire, ch03.Release},
	Lock04{ch04.Acquire, ch04.Renew, ch04.Watch, ch04.ErrLost},
	Lock05{ch05.Acquire, ch05.Release, ch05.Renew},
	Lock06{ch06.Acquire, ch06.Release, ch06.Renew},
	Lock07[ch07.Grant]{ch07.Acquire, ch07.Read, ch07.Write},
}

// Wrong and alternative solutions are tested by TestJudges in the parent package.
func TestChaptersMeetEveryRequirement(t *testing.T) {
	expectAccepted(t, chapters...)
}

func TestEveryRequirementHasALikelyCause(t *testing.T) {
	for _, solution := range chapters {
		for _, r := range solution.requirements() {
			tr := &trial{faultPosition: 1}
			tr.run(t, r.scenario)
			assert.NotEmpty(t, tr.cause, r.statement)
		}
	}
}

// A scenario may look at the context long after it was cancelled.
func TestReportSaysWhenTheContextWasCancelled(t *testing.T) {
	l := lock{
		acquireFunc: func(context.Context, *hold) (bool, error) { return true, nil },
		watchFunc: func(ctx context.Context, _ *hold) context.Context {
			held, cancel := context.WithCancel(ctx)
			time.AfterFunc(time.Second, cancel)
			return held
		},
	}
	var tr trial
	tr.run(t, func(tr *trial) {
		w := l.acquireAndWatch(tr, tr.a.newHold())
		tr.sleep(5 * time.Second)
		w.expectHeldFor(0)
	})
	assert.Contains(t, tr.report, "cancelled at 1s")
}

// This also pins the signatures that readers' work directories rely on.
func TestStandaloneExercisesCanBeSolved(t *testing.T) {
	type (
		C = context.Context
		R = *redis.Client
		D = time.Duration
	)
	withToken := Chapter02{
		Acquire: func(ctx C, rdb R, key string, ttl D) (string, bool, error) {
			token := rand.Text()
			acquired, err := ch03.Acquire(ctx, rdb, key, token, ttl)
			return token, acquired, err
		},
		Release: func(ctx C, rdb R, key, token string) (bool, error) {
			return ch03.Release(ctx, rdb, key, token)
		},
	}
	expectAccepted(t, withToken, Chapter03(withToken), Chapter01{
		Acquire: func(ctx C, rdb R, key string, ttl D) (bool, error) {
			return ch01.Acquire(ctx, rdb, key, ttl)
		},
		Release: func(ctx C, rdb R, key string) error { return ch01.Release(ctx, rdb, key) },
	}, Chapter04{
		Renew: func(ctx C, rdb R, key, token string, ttl D) (bool, error) {
			return ch04.Renew(ctx, rdb, key, token, ttl)
		},
		Watch: func(ctx C, rdb R, key, token string, start time.Time, ttl D) C {
			return ch04.Watch(ctx, rdb, key, token, start.Add(ttl-ttl/100), ttl)
		},
	}, Chapter05{
		Acquire: func(ctx C, rdb R, key, owner, token string, ttl D) (bool, error) {
			_, acquired, err := ch05.Acquire(ctx, rdb, key, owner, token, ttl)
			return acquired, err
		},
		Release: func(ctx C, rdb R, key, _, token string) (bool, error) {
			return ch05.Release(ctx, rdb, key, token)
		},
	}, Chapter06{
		Acquire: func(ctx C, nodes []R, key, token string, ttl D) (time.Time, bool) {
			deadline, acquired, _ := ch06.Acquire(ctx, universal(nodes...), key, token, ttl)
			return deadline, acquired
		},
		Release: func(ctx C, nodes []R, key, token string) {
			_, _ = ch06.Release(ctx, universal(nodes...), key, token)
		},
	}, Chapter07{
		Acquire: func(ctx C, rdb R, key, token string, ttl D) (int64, bool, error) {
			g, acquired, err := ch07.Acquire(ctx, universal(rdb), key, token, ttl)
			return g.Fence, acquired, err
		},
		Read: func(ctx C, rdb R, key string, fence int64) (string, error) {
			return ch07.Read(ctx, rdb, key, fence)
		},
		Write: func(ctx C, rdb R, key, value string, fence int64) (bool, error) {
			return ch07.Write(ctx, rdb, key, value, fence)
		},
	})
}

func expectAccepted(t *testing.T, solutions ...Solution) {
	for _, solution := range solutions {
		for _, r := range solution.requirements() {
			report, leak := r.check(t)
			assert.Empty(t, report, "%T: %s", solution, r.statement)
			assert.Empty(t, leak, "%T: %s", solution, r.statement)
		}
	}
}
