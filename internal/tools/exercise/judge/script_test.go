package judge

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/term"
)

// reportAfter fails a trial after the steps.
func reportAfter(t *testing.T, steps func(*trial)) string {
	var tr trial
	tr.run(t, func(tr *trial) {
		steps(tr)
		tr.fail("It failed.")
	})
	return tr.report
}

// reportOfCall fails a trial after a call in which A runs send. It reports send's error, if any.
func reportOfCall(t *testing.T, send func(*trial) error) string {
	return reportAfter(t, func(tr *trial) {
		tr.start(tr.a, "Acquire", func() (bool, error) { return true, send(tr) }).result()
	})
}

// scripted returns a lock whose Acquire runs the scripts, and whose Release runs none.
func scripted(scripts ...string) lock {
	return lock{
		acquireFunc: func(ctx context.Context, h *hold) (bool, error) {
			for _, script := range scripts {
				h.client.rdb.Eval(ctx, script, []string{h.key}, h.token, h.client.owner)
			}
			return true, nil
		},
		releaseFunc: func(ctx context.Context, h *hold) (bool, error) {
			return true, h.client.rdb.Del(ctx, h.key).Err()
		},
	}
}

func TestReportShowsTheScriptsBeforeTheExplanation(t *testing.T) {
	l := scripted("return 0", `
		redis.call('RPUSH', KEYS[1], ARGV[1], ARGV[2])
		return #redis.call('LRANGE', KEYS[1], 0, -1)`)
	report := reportAfter(t, func(tr *trial) {
		l.mustAcquire(tr, tr.a)
		l.mustAcquire(tr, tr.b)
		l.mustAcquire(tr, tr.a)
	})
	assert.Contains(t, report, `
Script 1 of 2 in A's Acquire:
  KEYS = {"lock:order"}
  ARGV = {"<A's token 2>", "<A's owner>"}
  returns 0
  in Go, Result() gives int64(0)

Script 2 of 2 in A's Acquire:
  KEYS = {"lock:order"}
  ARGV = {"<A's token 2>", "<A's owner>"}
  RPUSH lock:order <A's token 2> <A's owner> → 6
  LRANGE lock:order 0 -1 → {"<A's token>", "<A's owner>", "<B's token>", "<B's
    owner>", "<A's token 2>", "<A's owner>"} (a list)
  returns 6
  in Go, Result() gives int64(6)

Requirement:`)
}

func TestReportSaysWhichCallRanTheScript(t *testing.T) {
	l := scripted("return 1")
	overtake := func(tr *trial, paused *call) {
		l.mustAcquire(tr, tr.b)
		tr.a.Resume()
		paused.result()
	}
	tests := []struct {
		name  string
		steps func(*trial)
		want  string
	}{
		{"no script at all", func(tr *trial) {
			scripted().mustAcquire(tr, tr.a)
		}, ""},
		{"only an earlier call of the same name ran one", func(tr *trial) {
			l.mustAcquire(tr, tr.a)
			scripted().mustAcquire(tr, tr.a)
		}, ""},
		{"only the suspected call ran one", func(tr *trial) {
			h := l.mustAcquire(tr, tr.a)
			tr.suspectLastCall()
			l.release(tr, h).result()
		}, "The script in an earlier call, A's Acquire:"},
		{"both calls ran one", func(tr *trial) {
			l.mustAcquire(tr, tr.a)
			tr.suspectLastCall()
			l.mustAcquire(tr, tr.b)
		}, "The script in an earlier call, A's Acquire: The script in B's Acquire:"},
		{"a paused call ran one", func(tr *trial) {
			tr.a.PauseAfter(anyCommand)
			overtake(tr, l.acquire(tr, tr.a.newHold()))
		}, "The script in A's Acquire:"},
		{"a paused call ran none", func(tr *trial) {
			h := l.mustAcquire(tr, tr.a)
			tr.a.PauseBefore(anyCommand)
			overtake(tr, l.release(tr, h))
		}, ""},
		{"a script ran in the background", func(tr *trial) {
			time.AfterFunc(time.Second, func() { tr.a.rdb.Eval(tr.ctx, "return 1", nil) })
			scripted().mustAcquire(tr, tr.a)
			tr.sleep(time.Minute)
		}, ""},
	}
	heading := regexp.MustCompile(`The script.*`)
	for _, tt := range tests {
		headings := heading.FindAllString(reportAfter(t, tt.steps), -1)
		assert.Equal(t, tt.want, strings.Join(headings, " "), tt.name)
	}
}

func TestReportShowsTheLastRunOfUpToThreeScripts(t *testing.T) {
	const repeated = "(It ran more than once. This is its last run.)"
	tests := []struct {
		scripts string // Each letter is a script, which returns its position in the call.
		want    []string
	}{
		{"a", []string{"The script in A's Acquire:", "returns 1"}},
		{"aa", []string{"The script in A's Acquire:", repeated, "returns 2"}},
		{"abac", []string{
			"Script 1 of 3 in A's Acquire:", repeated, "returns 3",
			"Script 2 of 3 in A's Acquire:", "returns 2",
			"Script 3 of 3 in A's Acquire:", "returns 4",
		}},
		{"abcde", []string{
			"Script 1 of 5 in A's Acquire:", "returns 1",
			"Script 2 of 5 in A's Acquire:", "returns 2",
			"Script 5 of 5 in A's Acquire:", "returns 5",
		}},
	}
	senders := map[string]func(*trial, *redis.Script){
		"EVAL":       func(tr *trial, s *redis.Script) { s.Eval(tr.ctx, tr.a.rdb, nil) },
		"EVALSHA":    func(tr *trial, s *redis.Script) { s.Run(tr.ctx, tr.a.rdb, nil) },
		"EVALSHA_RO": func(tr *trial, s *redis.Script) { s.RunRO(tr.ctx, tr.a.rdb, nil) },
	}
	summary := regexp.MustCompile(`.* in A's Acquire.*|\(It .*|returns .*|fails: .*`)
	for _, tt := range tests {
		for command, send := range senders {
			report := reportOfCall(t, func(tr *trial) error {
				for _, name := range tt.scripts {
					tr.a.rdb.Incr(tr.ctx, "n")
					send(tr, redis.NewScript("return tonumber(redis.call('GET', 'n')) --"+string(name)))
				}
				return nil
			})
			assert.Equal(t, tt.want, summary.FindAllString(report, -1), "%s by %s", tt.scripts, command)
		}
	}
}

func TestCleanupDoesNotHideAScriptThatWasNeverLoaded(t *testing.T) {
	report := reportOfCall(t, func(tr *trial) error {
		defer tr.a.rdb.Eval(tr.ctx, "return 0", nil)
		return redis.NewScript("return 1").EvalSha(tr.ctx, tr.a.rdb, nil).Err()
	})
	assert.Regexp(t, `(?s)Script 1 of 2 .*fails: NOSCRIPT.*Script 2 of 2 .*returns 0`, report)
}

func TestLongValuesAreShortenedButKeepTheReply(t *testing.T) {
	for _, value := range []string{"é", "a word "} {
		l := scripted("redis.call('SET', KEYS[1], string.rep('" + value + "', 1000)) return 1")
		report := reportAfter(t, func(tr *trial) { l.mustAcquire(tr, tr.a) })
		assert.Empty(t, term.TooWide(report))
		assert.Less(t, strings.Count(report, "\n"), 25)
		assert.Contains(t, strings.Join(strings.Fields(report), " "), `→ {ok = "OK"} returns 1`)
	}
}
