package lifting

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	lock "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

func TestOrderLockTranslatesErrors(t *testing.T) {
	errWork := errors.New("work failed")
	loading := func(n *sim.Node) { n.FailCommands("LOADING Redis is loading the dataset in memory") }
	held := func(n *sim.Node) { n.Set("lock:order:1", "B", time.Hour) }
	tests := map[string]struct {
		before, during func(n *sim.Node)
		workErr        error
		wantOK         bool
		want           error
	}{
		"success":             {wantOK: true},
		"only release fails":  {during: loading, wantOK: true},
		"work fails":          {workErr: errWork, want: errWork},
		"lock is busy":        {before: held, want: errBusy},
		"Redis is loading":    {before: loading},
		"nested lock is busy": {workErr: lock.ErrNotAcquired, want: lock.ErrNotAcquired},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				n := w.AddNode("Redis")
				a := w.AddClient("A", n)
				if tt.before != nil {
					tt.before(n)
				}
				work := func(context.Context) error {
					if tt.during != nil {
						tt.during(n)
					}
					return tt.workErr
				}
				var finished bool
				var err error
				a.Do(func() {
					ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
					defer cancel()
					finished, err = withOrderLock(ctx, lock.New(a.Redis()), work)
				})
				w.AdvanceTo(2 * time.Minute)
				require.Equal(t, tt.wantOK, finished)
				require.Equal(t, tt.wantOK, err == nil)
				if tt.want != nil {
					require.ErrorIs(t, err, tt.want)
				}
				require.Equal(t, tt.want == errBusy, errors.Is(err, errBusy))
				require.NotErrorIs(t, err, errOverlap)
			})
		})
	}
}

func TestOrderLockReportsWhetherTheWorkFinishedAfterALoss(t *testing.T) {
	tests := map[string]struct {
		work         workFunc
		wantFinished bool
	}{
		"the release finds the loss": {workFor(time.Second), true},
		"the work is cancelled":      {workFor(time.Minute), false},
		"the work commits although it is cancelled": {
			func(ctx context.Context) error {
				<-ctx.Done()
				return nil
			},
			true,
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				n := w.AddNode("Redis")
				locker := lock.New(w.AddClient("A", n).Redis())
				work := func(ctx context.Context) error {
					n.Delete("lock:order:1")
					return tt.work(ctx)
				}
				finished, err := withOrderLock(context.Background(), locker, work)
				require.ErrorIs(t, err, errOverlap)
				require.Equal(t, tt.wantFinished, finished)
			})
		})
	}
}

// A caller that got an error would repeat work that is complete.
func TestOrderLockSucceedsAfterAnUnconfirmedRelease(t *testing.T) {
	history := timeline.Run(t, func(w *sim.World) {
		a := w.AddClient("A", w.AddNode("Redis"))
		a.LoseReply(resp.Releases, 1)
		work := func(context.Context) error { return nil }
		finished, err := withOrderLock(context.Background(), lock.New(a.Redis()), work)
		require.NoError(t, err)
		require.True(t, finished)
	})
	require.Len(t, history.Times("release", "0"), 1, "the retry finds no key")
}

// Every line has the token that is in Redis, and a loss is logged before the work returns.
func TestLogged(t *testing.T) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log")) // a file allows concurrent reads
	require.NoError(t, err)
	defer func() { _ = log.Close() }()
	readLog := func() string {
		lines, err := os.ReadFile(log.Name())
		require.NoError(t, err)
		return string(lines)
	}
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(log, nil)))
	timeline.Run(t, func(w *sim.World) {
		n := w.AddNode("Redis")
		a := w.AddClient("A", n)
		locker := lock.New(a.Redis(), lock.WithHolder("pod-7"))
		var err error
		a.Do(func() {
			work := func(context.Context) error {
				time.Sleep(time.Minute) // ignores cancellation
				return nil
			}
			err = locker.Do(context.Background(), "order:1", 30*time.Second, logged(work))
		})
		w.AdvanceTo(5 * time.Second)
		token := n.Value("lock:order:1")
		require.Contains(t, token, " pod-7 ")
		require.Contains(t, readLog(),
			fmt.Sprintf(`msg="lock acquired" lock=order:1 token=%q`, token))
		n.Delete("lock:order:1")
		w.AdvanceTo(20 * time.Second)
		require.Contains(t, readLog(),
			fmt.Sprintf(`msg="work cancelled" lock=order:1 token=%q cause="lock lost: `, token))
		require.NotContains(t, readLog(), "releasing")
		w.AdvanceTo(2 * time.Minute)
		require.Contains(t, readLog(),
			fmt.Sprintf(`msg="releasing lock" lock=order:1 token=%q`, token))
		require.Len(t, strings.Split(strings.TrimSpace(readLog()), "\n"), 3)
		require.ErrorContains(t, err, token)
	})
}
