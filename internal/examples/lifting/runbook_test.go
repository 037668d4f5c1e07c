package lifting

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

func TestRunbookFindsALossAtTheRelease(t *testing.T) {
	tests := map[string]struct {
		fault func(*sim.Node)
		want  string
	}{
		"lost key":            {deleteKey, "key is gone"},
		"new holder":          {replaceKey, "another acquisition"},
		"outage":              {(*sim.Node).Crash, "refused"},
		"unconfirmed release": {(*sim.Node).RestartEmpty, "unconfirmed"},
	}
	for name, tt := range tests {
		t.Run(name+"/Do", func(t *testing.T) {
			forEachLockFrom(t, locks.Production03, func(s *service) {
				err := s.do(func(context.Context) error {
					s.inject(tt.fault)
					return nil
				})
				require.ErrorContains(s, err, tt.want)
				s.assertSearchFinds(true, err)
				assert.ErrorContains(s, err, `"order:1" with token `)
			})
		})
		t.Run(name+"/Unlock", func(t *testing.T) {
			forEachLockFrom(t, locks.Production03, func(s *service) {
				held := s.acquire()
				s.inject(tt.fault)
				err := held.Unlock(context.Background())
				require.ErrorContains(s, err, tt.want)
				s.assertSearchFinds(true, err)
			})
		})
	}
}

func TestRunbookFindsALossDuringTheWork(t *testing.T) {
	tests := map[string]struct {
		fault func(*sim.Node)
		want  string
	}{
		"lost key":     {deleteKey, "key is gone"},
		"outage":       {(*sim.Node).Crash, "not renewed"},
		"stuck holder": {func(*sim.Node) {}, "longest time allowed"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			forEachLockFrom(t, locks.Production04, func(s *service) {
				var cause error
				err := s.do(func(ctx context.Context) error {
					s.inject(tt.fault)
					<-ctx.Done()
					cause = context.Cause(ctx)
					return ctx.Err()
				})
				require.ErrorContains(s, cause, tt.want)
				s.assertSearchFinds(true, cause)
				s.assertSearchFinds(true, err)
			})
		})
	}
}

func TestRunbookIgnoresOtherErrors(t *testing.T) {
	forEachLockFrom(t, locks.Production03, func(s *service) {
		errWork := errors.New("out of stock")
		failedWork := s.do(func(context.Context) error { return errWork })
		require.ErrorIs(s, failedWork, errWork)
		s.assertSearchFinds(false, failedWork)

		held := s.acquire()
		require.NoError(s, held.Unlock(context.Background()))
		secondUnlock := held.Unlock(context.Background())
		require.ErrorIs(s, secondUnlock, s.chapter.ErrNotHeld)
		s.assertSearchFinds(false, secondUnlock)

		s.inject(replaceKey)
		busy := s.do(func(context.Context) error { return nil })
		require.ErrorIs(s, busy, s.chapter.ErrNotAcquired)
		s.assertSearchFinds(false, busy)

		s.inject((*sim.Node).Crash)
		failedAcquire := s.do(func(context.Context) error { return nil })
		require.ErrorContains(s, failedAcquire, "refused")
		s.assertSearchFinds(false, failedAcquire)
	})
}

func deleteKey(n *sim.Node)  { n.Delete("lock:order:1") }
func replaceKey(n *sim.Node) { n.Set("lock:order:1", "B", time.Hour) }

// service is a process that uses one production lock.
type service struct {
	*sim.World
	chapter locks.Chapter
	locker  locks.Locker
	search  *regexp.Regexp
}

// forEachLockFrom runs test with each production lock from first on, in a simulation of its own.
func forEachLockFrom(t *testing.T, first locks.Chapter, test func(*service)) {
	search := runbookSearch(t)
	for _, ch := range locks.Production {
		if ch.Number() < first.Number() {
			continue
		}
		t.Run(ch.Name(), func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				w.AddNodes(ch.Nodes)
				_, rdbs := w.AddQuorumClient("A")
				options := locks.Options{MaxWait: new(time.Second), MaxHold: time.Minute}
				test(&service{w, ch, ch.New(options, rdbs...), search})
				w.AdvanceTo(w.Now() + time.Minute) // until the background releases have ended
			})
		})
	}
}

func TestRunbookDeletesOnlyAKeyWithoutATTL(t *testing.T) {
	script, _, _ := strings.Cut(runbookAfter(t, `redis-cli EVAL "`), `"`)
	server := miniredis.RunT(t)
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	defer rdb.Close()
	require.NoError(t, rdb.Set(t.Context(), "stuck", "token", 0).Err())
	require.NoError(t, rdb.Set(t.Context(), "held", "token", time.Minute).Err())

	for _, key := range []string{"stuck", "held", "missing"} {
		require.NoError(t, rdb.Eval(t.Context(), script, []string{key}).Err())
	}
	assert.Equal(t, []string{"held"}, server.Keys())
}

// runbookAfter returns the text that follows the first occurrence of start in the runbook.
func runbookAfter(t *testing.T, start string) string {
	page, err := os.ReadFile("../../../docs/incidents.md")
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(page), start)
	require.True(t, found, "the runbook has no %s", start)
	return rest
}

// runbookSearch returns the pattern of the first search in the runbook.
func runbookSearch(t *testing.T) *regexp.Regexp {
	args := runbookAfter(t, "| grep ")
	pattern := regexp.MustCompile(`^-E '([^']+)'`).FindStringSubmatch(args)
	require.NotNil(t, pattern, "the runbook's first search must be grep -E 'PATTERN'")
	return regexp.MustCompilePOSIX(pattern[1])
}

func (s *service) do(work func(context.Context) error) error {
	return s.locker.Do(context.Background(), "order:1", 30*time.Second, work)
}

func (s *service) acquire() locks.Lock {
	held, err := s.locker.TryLock(context.Background(), "order:1", 30*time.Second)
	require.NoError(s, err)
	return held
}

// inject applies a fault to every node.
func (s *service) inject(fault func(*sim.Node)) {
	time.Sleep(time.Second) // Redlock returns before the last node has replied.
	for _, node := range s.Nodes() {
		fault(node)
	}
}

// assertSearchFinds checks the error as it is, and with its quotes escaped by slog.
func (s *service) assertSearchFinds(want bool, err error) {
	var text, json strings.Builder
	slog.New(slog.NewTextHandler(&text, nil)).Error("order failed", "error", err)
	slog.New(slog.NewJSONHandler(&json, nil)).Error("order failed", "error", err)
	for _, line := range []string{err.Error(), text.String(), json.String()} {
		assert.Equal(s, want, s.search.MatchString(line), "whether %s matches %s", s.search, line)
	}
}
