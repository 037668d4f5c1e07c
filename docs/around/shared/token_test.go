package shared

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog/production"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/testenv"
)

const (
	accessKey  = "{shop}:access"
	refreshKey = "{shop}:refresh"
)

// loggedIn runs test in virtual time, with a client of a Redis that has a refresh token.
func loggedIn(t *testing.T, test func(*sim.World, *sim.Node, redis.UniversalClient)) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		node.Set(refreshKey, "refresh 1", 0)
		test(w, node, w.AddClient("A", node).Redis())
	})
}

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
			loggedIn(t, func(w *sim.World, node *sim.Node, rdb redis.UniversalClient) {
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

func TestAccessTokenKeepsTheLoginsTTL(t *testing.T) {
	tests := []struct {
		name    string
		ttl     time.Duration
		sliding bool // refresh extends the key, as AccessToken's comment advises
		want    time.Duration
	}{
		{name: "eight hours", ttl: 8 * time.Hour, want: 5 * time.Hour},
		{name: "sliding", ttl: 8 * time.Hour, sliding: true, want: 8 * time.Hour},
		{name: "no TTL", want: sim.Forever},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			loggedIn(t, func(w *sim.World, node *sim.Node, rdb redis.UniversalClient) {
				node.Set(refreshKey, "refresh 1", tt.ttl)
				w.AdvanceTo(3 * time.Hour)
				refresh := func(ctx context.Context, token string) (Tokens, error) {
					if tt.sliding {
						assert.NoError(t, rdb.Expire(ctx, refreshKey, tt.ttl).Err())
					}
					return slowRefresh(0)(ctx, token)
				}

				_, err := AccessToken(ctx, rdb, watchdog.New(rdb), "shop", refresh)
				require.NoError(t, err)
				assert.Equal(t, "refresh 2", node.Value(refreshKey))
				assert.Equal(t, tt.want, node.TTL(refreshKey))
			})
		})
	}
}

// An ACL that lacks TIME must fail the call before the refresh token is spent.
func TestAccessTokenUnderAnACL(t *testing.T) {
	server := redistest.Start(t)
	admin := server.Client(t)
	rules := []string{"on", ">" + redistest.Password, "~{shop}:*", "+eval", "+get", "+set"}
	require.NoError(t, admin.ACLSetUser(ctx, "shop", rules...).Err())
	require.NoError(t, admin.Set(ctx, refreshKey, "refresh 1", 8*time.Hour).Err())
	rdb := redistest.NewClient(t, &redis.Options{
		Addr: server.Addr(), Username: "shop", Password: redistest.Password,
	})
	locker := watchdog.New(admin, watchdog.WithRequestTimeout(5*time.Second))

	_, err := AccessToken(ctx, rdb, locker, "shop", func(context.Context, string) (Tokens, error) {
		t.Error("the refresh token was spent without permission for TIME")
		return Tokens{}, nil
	})
	require.Error(t, err)

	require.NoError(t, admin.ACLSetUser(ctx, "shop", "+time").Err())
	_, err = AccessToken(ctx, rdb, locker, "shop", slowRefresh(0))
	require.NoError(t, err)
	assert.InDelta(t, 54, admin.TTL(ctx, accessKey).Val().Minutes(), 1)
	assert.Equal(t, "refresh 2", admin.Get(ctx, refreshKey).Val())
	assert.Equal(t, "access 2", admin.Get(ctx, accessKey).Val())
	assert.Greater(t, admin.TTL(ctx, refreshKey).Val(), 7*time.Hour)
}

// The provider issues a one-minute token at once, and then 15 s pass before Redis stores it.
func TestAccessTokenLifetimeCountsFromTheRequest(t *testing.T) {
	const delay = 15 * time.Second
	tests := map[string]func(*sim.Node){
		"the provider's reply is slow": func(*sim.Node) { time.Sleep(delay) },
		"Redis is down": func(node *sim.Node) {
			node.Crash()
			time.AfterFunc(delay, node.Restart)
		},
	}
	for name, fault := range tests {
		t.Run(name, func(t *testing.T) {
			loggedIn(t, func(w *sim.World, node *sim.Node, rdb redis.UniversalClient) {
				refresh := func(ctx context.Context, token string) (Tokens, error) {
					fault(node)
					return oneMinuteToken(ctx, token)
				}

				access, err := AccessToken(ctx, rdb, watchdog.New(rdb), "shop", refresh)
				require.NoError(t, err)
				assert.Equal(t, "access 2", access)
				assert.InDelta(t, 54, (w.Now() + node.TTL(accessKey)).Seconds(), 0.01)
			})
		})
	}
}

func oneMinuteToken(context.Context, string) (Tokens, error) {
	return Tokens{Access: "access 2", Refresh: "refresh 2", Lasts: time.Minute}, nil
}

// Redis stalls at one of the two writes that store a one-minute token, and runs it afterwards.
func TestAccessTokenIsNotCachedBeyondItsLifetime(t *testing.T) {
	// go-redis waits, resends, or gives up. The longest stall outlasts the token.
	stalls := []time.Duration{3 * time.Second, 8 * time.Second, 15 * time.Second, 2 * time.Minute}
	for _, stall := range stalls {
		for write := 1; write <= 2; write++ {
			t.Run(fmt.Sprintf("%v at write %d", stall, write), func(t *testing.T) {
				timeline.Run(t, func(w *sim.World) { stallAtWrite(w, stall, write) })
			})
		}
	}
}

// stallAtWrite makes Redis hang just before A's nth write.
func stallAtWrite(w *sim.World, stall time.Duration, n int) {
	node := w.AddNode("Redis")
	node.Set(refreshKey, "refresh 1", 0)
	a := w.AddClient("A", node)
	locker := watchdog.New(w.AddClient("A's lock", node).Redis())
	a.PauseBefore(nthWrite(n))
	a.Do(func() { _, _ = AccessToken(ctx, a.Redis(), locker, "shop", oneMinuteToken) })
	require.Empty(w, node.Value(accessKey), "A has paused")

	node.Hang()
	a.Resume()
	w.AdvanceTo(stall)
	node.Resume()
	w.AdvanceTo(stall + time.Second)
	assert.Equal(w, "refresh 2", node.Value(refreshKey))
	if stall < 54*time.Second {
		assert.Equal(w, "access 2", node.Value(accessKey), "the token is still valid")
	}
	w.AdvanceTo(max(w.Now(), time.Minute))
	assert.Empty(w, node.Value(accessKey))
}

// nthWrite matches a client's nth command that stores a token.
func nthWrite(n int) resp.Match {
	return func(args []string) bool {
		if name := resp.Name(args); name == "replace" || name == "cache" {
			n--
		}
		return n == 0
	}
}

// A pauses before each write while B refreshes. The provider does not rotate the refresh token.
func TestAccessTokenOfAPausedHolderIsNotServedAfterItExpires(t *testing.T) {
	for write := 1; write <= 2; write++ {
		withTwoClients(t, func(w *sim.World, node *sim.Node, a, b *sim.Client) {
			node.Set(refreshKey, "refresh 1", 0)
			refresh := func(context.Context, string) (Tokens, error) {
				return Tokens{Access: fmt.Sprint("issued at ", w.Now()), Lasts: time.Minute}, nil
			}
			locker := watchdog.New(w.AddClient("A's lock", node).Redis())
			a.PauseBefore(nthWrite(write))
			a.Do(func() { _, _ = AccessToken(ctx, a.Redis(), locker, "shop", refresh) })
			require.Empty(t, node.Value(accessKey), "A has paused")

			w.AdvanceTo(40 * time.Second)
			node.Delete("lock:shop")
			_, err := AccessToken(ctx, b.Redis(), watchdog.New(b.Redis()), "shop", refresh)
			require.NoError(t, err)
			a.Resume()
			w.AdvanceTo(time.Minute)
			assert.NotEqual(t, "issued at 0s", node.Value(accessKey), "write %d", write)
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

// Redis restarts with its data while the provider replies. go-redis's own retries end sooner.
func TestAccessTokenIsStoredAfterARestart(t *testing.T) {
	loggedIn(t, func(w *sim.World, node *sim.Node, rdb redis.UniversalClient) {
		time.AfterFunc(time.Second, node.Crash)
		time.AfterFunc(20*time.Second, node.Restart)

		access, err := AccessToken(ctx, rdb, watchdog.New(rdb), "shop", slowRefresh(2*time.Second))
		assert.NoError(t, err)
		assert.Equal(t, "access 2", access)
		assert.Equal(t, "refresh 2", node.Value(refreshKey))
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

// The refresh outlasts the TTL, so the lock must also stay held after the caller has given up.
func TestAccessTokenIsStoredAfterTheCallerGivesUp(t *testing.T) {
	for _, reason := range []string{"cancellation", "deadline"} {
		t.Run(reason, func(t *testing.T) {
			withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
				node.Set(refreshKey, "refresh 1", time.Hour)
				requestCtx, hangUp := context.WithTimeout(ctx, time.Second)
				defer hangUp()
				a.Do(func() {
					locker, refresh := watchdog.New(a.Redis()), slowRefresh(45*time.Second)
					_, err := AccessToken(requestCtx, a.Redis(), locker, "shop", refresh)
					assert.NoError(t, err)
				})

				if reason == "cancellation" {
					hangUp()
				}
				w.AdvanceTo(44 * time.Second)
				assert.Positive(t, node.TTL("lock:shop"))
				w.AdvanceTo(46 * time.Second)
				assert.Equal(t, "refresh 2", node.Value(refreshKey))
				assert.Equal(t, "access 2", node.Value(accessKey))
			})
		})
	}
}

// The lock is lost while A reads the refresh token, so another holder may have spent it.
func TestAccessTokenDoesNotRefreshAfterALoss(t *testing.T) {
	withTwoClients(t, func(w *sim.World, node *sim.Node, a, _ *sim.Client) {
		node.Set(refreshKey, "refresh 1", time.Hour)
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
	loggedIn(t, func(w *sim.World, node *sim.Node, rdb redis.UniversalClient) {
		_, err := AccessToken(ctx, rdb, watchdog.New(rdb), "shop", slowRefresh(10*time.Minute))
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.Equal(t, time.Minute, w.Now())
	})
}

// The refresh loses its lock, and the user logs out or in before one of its two writes.
func TestAccessTokenKeepsAChangeOfLogin(t *testing.T) {
	for name, login := range map[string]string{"logout": "", "login": "another login"} {
		for _, rotated := range []string{"refresh 2", ""} {
			for write := 1; write <= 2; write++ {
				title := fmt.Sprintf("%s before write %d of %q", name, write, rotated)
				t.Run(title, func(t *testing.T) {
					timeline.Run(t, func(w *sim.World) { changeLogin(w, login, rotated, write) })
				})
			}
		}
	}
}

// changeLogin stores login as the refresh token, or deletes it, just before A's nth write.
func changeLogin(w *sim.World, login, rotated string, n int) {
	node := w.AddNode("Redis")
	node.Set(refreshKey, "refresh 1", 0)
	a := w.AddClient("A", node)
	locker := watchdog.New(w.AddClient("A's lock", node).Redis())
	a.PauseBefore(nthWrite(n))
	refresh := func(context.Context, string) (Tokens, error) {
		return Tokens{Access: "access 2", Refresh: rotated, Lasts: time.Minute}, nil
	}
	a.Do(func() {
		access, err := AccessToken(ctx, a.Redis(), locker, "shop", refresh)
		assert.ErrorIs(w, err, ErrLoginChanged)
		assert.Empty(w, access)
	})

	node.Delete("lock:shop")
	node.Delete(refreshKey)
	node.Delete(accessKey)
	if login != "" {
		node.Set(refreshKey, login, 0)
		node.Set(accessKey, login, 0)
	}
	w.AdvanceTo(7 * time.Second) // longer than the token's margin
	a.Resume()
	w.AdvanceTo(8 * time.Second)

	assert.Equal(w, login, node.Value(refreshKey))
	assert.Equal(w, login, node.Value(accessKey))
}

// Without a logout, a loss must not discard the only valid refresh token.
func TestAccessTokenIsStoredAfterALoss(t *testing.T) {
	loggedIn(t, func(w *sim.World, node *sim.Node, rdb redis.UniversalClient) {
		time.AfterFunc(time.Second, func() { node.Delete("lock:shop") })

		access, err := AccessToken(ctx, rdb, watchdog.New(rdb), "shop", slowRefresh(15*time.Second))
		assert.NoError(t, err)
		assert.Equal(t, "access 2", access)
		assert.Equal(t, "refresh 2", node.Value(refreshKey))
	})
}

// While a slot migrates, Redis rejects a script if only one of its two keys exists.
func TestAccessTokenWhileItsSlotMigrates(t *testing.T) {
	cluster := redistest.StartCluster(t)
	rdb := cluster.Client(t)
	locker := watchdog.New(cluster.Primary.Client(t), watchdog.WithRequestTimeout(5*time.Second))
	require.NoError(t, rdb.Set(ctx, refreshKey, "refresh", 0).Err())
	refresh := func(_ context.Context, token string) (Tokens, error) {
		return Tokens{Access: "access", Refresh: token + " rotated", Lasts: time.Hour}, nil
	}

	cluster.BeginMigration(refreshKey)
	access, err := AccessToken(ctx, rdb, locker, "shop", refresh)
	require.NoError(t, err)
	assert.Equal(t, "access", access)
	assert.Equal(t, "refresh rotated", rdb.Get(ctx, refreshKey).Val())

	cluster.FinishMigration(refreshKey)
	_, err = AccessToken(ctx, rdb, locker, "shop", refresh)
	require.NoError(t, err)
	assert.Equal(t, "access", rdb.Get(ctx, accessKey).Val())
}
