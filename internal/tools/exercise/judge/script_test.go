package judge

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/term"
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

func TestReportShowsTheLastScriptBeforeTheExplanation(t *testing.T) {
	l := scripted("return 0", `
		redis.call('RPUSH', KEYS[1], ARGV[1], ARGV[2])
		return #redis.call('LRANGE', KEYS[1], 0, -1)`)
	report := reportAfter(t, func(tr *trial) {
		l.mustAcquire(tr, tr.a)
		l.mustAcquire(tr, tr.b)
		l.mustAcquire(tr, tr.a)
	})
	assert.Contains(t, report, `
The last script in A's Acquire:
  KEYS = {"lock:order"}
  ARGV = {"<A's token 2>", "<A's owner>"}
  RPUSH lock:order <A's token 2> <A's owner> → 6
  LRANGE lock:order 0 -1 → {"<A's token>", "<A's owner>", "<B's token>", "<B's
    owner>", "<A's token 2>", "<A's owner>"} (a list)
  returns 6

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
		}, "The last script in an earlier call, A's Acquire:"},
		{"both calls ran one", func(tr *trial) {
			l.mustAcquire(tr, tr.a)
			tr.suspectLastCall()
			l.mustAcquire(tr, tr.b)
		}, "The last script in an earlier call, A's Acquire: The last script in B's Acquire:"},
		{"a paused call ran one", func(tr *trial) {
			tr.a.PauseAfter(anyCommand)
			overtake(tr, l.acquire(tr, tr.a.newHold()))
		}, "The last script in A's Acquire:"},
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
	heading := regexp.MustCompile(`The last script.*`)
	for _, tt := range tests {
		headings := heading.FindAllString(reportAfter(t, tt.steps), -1)
		assert.Equal(t, tt.want, strings.Join(headings, " "), tt.name)
	}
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
