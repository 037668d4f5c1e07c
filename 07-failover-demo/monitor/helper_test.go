package monitor_test

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	saferelease "example.com/redislock/03-safe-release/production"
	watchdog "example.com/redislock/04-watchdog/production"
	reentrant "example.com/redislock/05-reentrant/production"
	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/07-failover-demo/monitor"
	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/sim"
)

func TestMain(m *testing.M) {
	sim.SilenceRedisLog()
	flag.Parse()
	_ = flag.Set("test.parallel", "6") // the real-server tests are mostly idle
	os.Exit(redistest.RunWithSecretCheck(m))
}

var ctx = context.Background()

const (
	ttl = 30 * time.Second

	// requestTimeout replaces the locks' default, which a stall of a real server can exceed.
	requestTimeout = ttl / 3

	// Arguments of require.Eventually.
	waitFor = 30 * time.Second
	tick    = 10 * time.Millisecond
)

// The sentinel errors of chapters 03 to 06, for Wrap.
var (
	safeReleaseErrors = monitor.Errors{
		NotAcquired: saferelease.ErrNotAcquired, NotHeld: saferelease.ErrNotHeld,
		Expired: saferelease.ErrExpired, Stolen: saferelease.ErrStolen,
	}
	watchdogErrors = monitor.Errors{
		NotAcquired: watchdog.ErrNotAcquired, NotHeld: watchdog.ErrNotHeld,
		Expired: watchdog.ErrExpired, Stolen: watchdog.ErrStolen,
	}
	reentrantErrors = monitor.Errors{
		NotAcquired: reentrant.ErrNotAcquired, NotHeld: reentrant.ErrNotHeld,
		Expired: reentrant.ErrExpired, Stolen: reentrant.ErrStolen,
	}
	redlockErrors = monitor.Errors{
		NotAcquired: redlock.ErrNotAcquired, NotHeld: redlock.ErrNotHeld,
		Expired: redlock.ErrExpired, Stolen: redlock.ErrStolen,
	}
)

// connectInBubble returns a client of a real server, for use inside a synctest bubble.
func connectInBubble(t *testing.T, addr string) *redis.Client {
	return redistest.NewClient(t, &redis.Options{
		Addr:        addr,
		ReadTimeout: waitFor, // a socket's timeout still runs in real time
		PoolSize:    100,     // a wait for a connection would use a timer from outside the bubble
	})
}

// watchOnce runs Watch until its first audit has been exported.
func watchOnce(t testing.TB, m *monitor.Monitor, rdb redis.UniversalClient, limits monitor.Limits) {
	t.Helper()
	lastAudit := func() float64 { return scrape(t, m).sum("audit_timestamp_seconds") }
	previous := lastAudit()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- m.Watch(ctx, "redis-1", rdb, time.Hour, limits) }()
	require.Eventually(t, func() bool { return lastAudit() > previous }, waitFor, tick)
	cancel()
	require.ErrorIs(t, <-done, context.Canceled)
}

// reportPolicy makes INFO report a maxmemory-policy, which miniredis does not have.
func reportPolicy(mini *miniredis.Miniredis, policy string) {
	mini.Server().SetPreHook(func(peer *server.Peer, command string, _ ...string) bool {
		if command != "INFO" {
			return false
		}
		peer.WriteBulk("maxmemory_policy:" + policy + "\r\n")
		return true
	})
}

// newHookedRedis returns a client of a new miniredis, and the Monitor that counts its commands.
func newHookedRedis(t *testing.T) (*monitor.Monitor, *redis.Client) {
	m := monitor.New()
	rdb := redistest.NewClient(t, &redis.Options{Addr: miniredis.RunT(t).Addr()})
	rdb.AddHook(m.Hook("redis"))
	return m, rdb
}

// promtool runs Prometheus's checker. If it is not installed, the test is skipped, or fails when
// REDISLOCK_REQUIRE_PROMTOOL=1.
func promtool(t *testing.T, args ...string) {
	t.Helper()
	if sim.RaceDetector {
		t.Skip("runs an external program, so the race detector adds nothing")
	}
	path := redistest.FindProgram(t, "REDISLOCK_REQUIRE_PROMTOOL",
		"no promtool: apt-get install prometheus, or brew install prometheus", "promtool")
	out, err := exec.Command(path, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func readFile(t *testing.T, name string) string {
	content, err := os.ReadFile(name)
	require.NoError(t, err)
	return string(content)
}

func writeFile(t *testing.T, dir, name, content string) (path string) {
	path = filepath.Join(dir, name)
	require.NoError(t, os.WriteFile(path, []byte(content), 0o644))
	return path
}
