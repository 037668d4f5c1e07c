package shared

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/resp"
	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
	"example.com/redislock/internal/testenv"
)

const (
	accessKey  = "{shop}:access"
	refreshKey = "{shop}:refresh"
)

// Ten servers need a new access token, and the refresh token is single-use.
// Covers U7 in docs/faults.md.
func TestAccessToken(t *testing.T) {
	var spent atomic.Bool
	refresh := func(_ context.Context, token string) (Tokens, error) {
		assert.Equal(t, "refresh 1", token)
		if spent.Swap(true) {
			return Tokens{}, errors.New("invalid_grant")
		}
		time.Sleep(time.Second)
		return Tokens{Access: "access 2", Refresh: "refresh 2", Lasts: time.Hour}, nil
	}
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(refreshKey, "refresh 1", time.Hour)
		onTenServers(t, w, node, func(c *sim.Client) {
			access, err := AccessToken(ctx, c.Redis(), watchdog.New(c.Redis()), "shop", refresh)
			assert.NoError(t, err)
			assert.Equal(t, "access 2", access)
		})
		assert.Equal(t, "refresh 2", node.Value(refreshKey))
	})
}

func TestAccessTokenOnABrokenConnection(t *testing.T) {
	testenv.BreakAtEachCommand(t, func(trial testenv.Trial) {
		trial.Node.Set(refreshKey, "refresh 1", 0)
		rdb := trial.Client.Redis()
		refreshes := 0
		refresh := func(context.Context, string) (Tokens, error) {
			refreshes++
			return Tokens{Access: "access 2", Refresh: "refresh 2", Lasts: time.Hour}, nil
		}

		access, err := AccessToken(ctx, rdb, watchdog.New(rdb), "shop", refresh)
		assert.NoError(trial, err)
		assert.Equal(trial, "access 2", access)
		assert.Equal(trial, 1, refreshes)
		assert.Equal(trial, "access 2", trial.Node.Value(accessKey))
		assert.Equal(trial, "refresh 2", trial.Node.Value(refreshKey))
	})
}

func TestAccessTokenAfterAnIncompleteResponse(t *testing.T) {
	tests := []struct {
		name        string
		tokens      Tokens
		wantErr     bool
		wantRefresh string
		wantTTL     time.Duration // of the access token; 0 if it is not cached
	}{
		{
			name:        "no refresh token",
			tokens:      Tokens{Access: "access 2", Lasts: time.Hour},
			wantRefresh: "refresh 1",
			wantTTL:     54 * time.Minute,
		},
		{
			name:        "no lifetime",
			tokens:      Tokens{Access: "access 2", Refresh: "refresh 2"},
			wantRefresh: "refresh 2",
		},
		{
			name:        "negative lifetime",
			tokens:      Tokens{Access: "access 2", Refresh: "refresh 2", Lasts: -time.Second},
			wantRefresh: "refresh 2",
		},
		{
			name:        "no access token",
			tokens:      Tokens{Refresh: "refresh 2", Lasts: time.Hour},
			wantErr:     true,
			wantRefresh: "refresh 2",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			timeline.Run(t, func(w *sim.World) {
				node := w.AddNode("Redis")
				node.Set(refreshKey, "refresh 1", 0)
				rdb := w.AddClient("A", node).Redis()
				refresh := func(context.Context, string) (Tokens, error) { return tt.tokens, nil }

				access, err := AccessToken(ctx, rdb, watchdog.New(rdb), "shop", refresh)
				assert.Equal(t, tt.wantErr, err != nil, "error: %v", err)
				assert.Equal(t, tt.tokens.Access, access)
				assert.Equal(t, tt.wantRefresh, node.Value(refreshKey))
				assert.Equal(t, tt.wantTTL, node.TTL(accessKey))
			})
		})
	}
}

// A failure to store the new tokens must be reported, because the old refresh token is spent.
func TestAccessTokenIsNotStored(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(refreshKey, "refresh 1", time.Hour)
		rdb := w.AddClient("A", node).Redis()
		refresh := func(context.Context, string) (Tokens, error) {
			node.FailCommands("OOM command not allowed when used memory > 'maxmemory'.")
			return Tokens{Access: "access 2", Refresh: "refresh 2", Lasts: time.Hour}, nil
		}

		access, err := AccessToken(ctx, rdb, watchdog.New(rdb), "shop", refresh)
		assert.ErrorContains(t, err, "OOM")
		assert.Empty(t, access)
		assert.Less(t, w.Now(), time.Minute)
	})
}

// slowRefresh replies after d, unless its context is done first.
func slowRefresh(d time.Duration) func(context.Context, string) (Tokens, error) {
	return func(ctx context.Context, _ string) (Tokens, error) {
		select {
		case <-ctx.Done():
			return Tokens{}, ctx.Err()
		case <-time.After(d):
			return Tokens{Access: "access 2", Refresh: "refresh 2", Lasts: time.Hour}, nil
		}
	}
}

// The refresh outlasts the TTL, so the lock must also stay held after the caller has cancelled.
func TestAccessTokenIsStoredAfterTheCallerCancels(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(refreshKey, "refresh 1", time.Hour)
		a := w.AddClient("A", node)
		requestCtx, hangUp := context.WithCancel(ctx)
		a.Do(func() {
			refresh := slowRefresh(45 * time.Second)
			_, err := AccessToken(requestCtx, a.Redis(), watchdog.New(a.Redis()), "shop", refresh)
			assert.NoError(t, err)
		})

		hangUp()
		w.AdvanceTo(44 * time.Second)
		assert.Positive(t, node.TTL("lock:shop"))
		w.AdvanceTo(46 * time.Second)
		assert.Equal(t, "refresh 2", node.Value(refreshKey))
	})
}

// The lock is lost while A reads the refresh token, so another holder may have spent it.
func TestAccessTokenDoesNotRefreshAfterALoss(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(refreshKey, "refresh 1", time.Hour)
		a := w.AddClient("A", node)
		locker := watchdog.New(w.AddClient("A's lock", node).Redis())
		a.PauseAfter(func(args []string) bool {
			return resp.Name(args) == "GET" && args[1] == refreshKey
		})
		errs := make(chan error, 1)
		a.Do(func() {
			_, err := AccessToken(ctx, a.Redis(), locker, "shop", slowRefresh(time.Second))
			errs <- err
		})

		node.Delete("lock:shop")
		w.AdvanceTo(11 * time.Second)
		a.Resume()
		assert.ErrorIs(t, <-errs, watchdog.ErrLockLost)
		assert.Equal(t, "refresh 1", node.Value(refreshKey))
	})
}

func TestAccessTokenLimitsAHungRefresh(t *testing.T) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(refreshKey, "refresh 1", 0)
		rdb := w.AddClient("A", node).Redis()
		timeToFail := func(ctx context.Context) time.Duration {
			start := time.Now()
			_, err := AccessToken(ctx, rdb, watchdog.New(rdb), "shop", slowRefresh(10*time.Minute))
			assert.ErrorIs(t, err, context.DeadlineExceeded)
			return time.Since(start)
		}

		for _, timeout := range []time.Duration{time.Second, 2 * time.Minute} {
			requestCtx, cancel := context.WithTimeout(ctx, timeout)
			assert.Equal(t, timeout, timeToFail(requestCtx))
			cancel()
		}
		assert.Equal(t, time.Minute, timeToFail(ctx), "the caller has no deadline")
	})
}
