package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/alicebob/miniredis/v2/server"
	"github.com/redis/go-redis/v9/logging"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

const (
	password = redistest.Password
	secret   = redistest.SecretMarker // a part of the password

	valueWithHolder = "0123456789abcdef0123456789abcdef pod-7 2026-12-18T03:12:05Z"
)

func TestMain(m *testing.M) {
	logging.Disable()
	_ = os.Unsetenv("REDIS_PASSWORD")
	os.Exit(redistest.RunWithSecretCheck(m))
}

// runAudit runs the command, and checks that it prints no password.
func runAudit(t *testing.T, args ...string) (status int, stdout, stderr string) {
	t.Helper()
	var out, errs strings.Builder
	status = run(t.Context(), args, &out, &errs)
	assert.False(t, strings.Contains(out.String()+errs.String(), secret), "password in the output")
	return status, out.String(), errs.String()
}

// startMiniredis adds a safe eviction policy to miniredis's INFO, which has none.
func startMiniredis(t *testing.T) *miniredis.Miniredis {
	mini := miniredis.RunT(t)
	mini.Server().SetPreHook(func(peer *server.Peer, command string, _ ...string) bool {
		if command != "INFO" {
			return false
		}
		peer.WriteBulk("maxmemory_policy:noeviction\r\n")
		return true
	})
	return mini
}

// healthyServer has the given lock keys, each with a 30 s TTL.
func healthyServer(t *testing.T, keys ...string) string {
	server := startMiniredis(t)
	for _, key := range keys {
		require.NoError(t, server.Set(key, "token"))
		server.SetTTL(key, 30*time.Second)
	}
	return server.Addr()
}

// serverWithProblems has a lock without a TTL and a key of the wrong type.
func serverWithProblems(t *testing.T) string {
	server := startMiniredis(t)
	require.NoError(t, server.Set("lock:order:2", valueWithHolder))
	_, err := server.Push("lock:\n", "x")
	require.NoError(t, err)
	return server.Addr()
}

func TestHealthyServerExitsZero(t *testing.T) {
	addr := healthyServer(t, "lock:order:1")
	status, stdout, stderr := runAudit(t, "-addr", addr)
	assert.Equal(t, 0, status, stderr)
	assert.Equal(t, fmt.Sprintf(`%[1]s: 1 locks, 0 problems
  closest to expiry: 1
    "lock:order:1"                           string, 30s left
`, addr), stdout)
}

func TestProblemsExitOne(t *testing.T) {
	first, second := healthyServer(t, "lock:order:1"), serverWithProblems(t)
	status, stdout, _ := runAudit(t,
		"-addr", "redis://"+first+"/0,"+second, "-max-ttl", "10s", "-show", "1")
	assert.Equal(t, 1, status)
	assert.Equal(t, fmt.Sprintf(`%[1]s: 1 locks, 1 problems
  TTL above 10s: 1
    "lock:order:1"                           string, 30s left
  closest to expiry: 1
    "lock:order:1"                           string, 30s left
%[2]s: 2 locks, 2 problems
  without a TTL: 1
    "lock:order:2"                           string, never expires
      pod-7 since 2026-12-18T03:12:05Z
  wrong type (locks are strings or hashes): 1
    "lock:\n"                                list, never expires
`, first, second), stdout)

	status, stdout, _ = runAudit(t, "-addr", second, "-show", "-1")
	assert.Equal(t, 1, status)
	assert.Contains(t, stdout, "and 1 more")
}

func TestIncompleteAuditExitsTwo(t *testing.T) {
	status, stdout, _ := runAudit(t, "-addr", healthyServer(t, "lock:a", "lock:b"), "-most", "1")
	assert.Equal(t, 2, status)
	assert.Contains(t, stdout, "incomplete: stopped at the limit of 1 locks; raise -most")
}

// unreachableServer returns an address at which every connection is dropped.
func unreachableServer(t *testing.T) string {
	proxy := redistest.NewProxy(t, healthyServer(t))
	proxy.Partition()
	return proxy.Addr()
}

func TestUnreachableServerExitsTwo(t *testing.T) {
	down, up := unreachableServer(t), serverWithProblems(t)
	status, stdout, stderr := runAudit(t, "-addr", down+","+up)
	assert.Equal(t, 2, status, "a failed audit outranks problems on other servers")
	assert.Contains(t, stderr, down)
	assert.True(t, strings.HasPrefix(stdout, up), "the other servers are still audited")
}

func TestPrefixFlag(t *testing.T) {
	addr := healthyServer(t, "lock:a", "shop:a", "shop:b", "c")
	for prefix, want := range map[string]int{"lock:": 1, "shop:": 2, "s*": 0, "": 4} {
		status, stdout, stderr := runAudit(t, "-addr", addr, "-prefix", prefix)
		assert.Equal(t, 0, status, stderr)
		assert.Contains(t, stdout, fmt.Sprintf(": %d locks, 0 problems", want), prefix)
	}
	_, stdout, _ := runAudit(t, "-addr", addr, "-pattern", "*:a")
	assert.Contains(t, stdout, ": 2 locks, 0 problems")
}

func TestUsage(t *testing.T) {
	addr := healthyServer(t)
	for want, args := range map[string][]string{
		"unknown flag":               {"-no-such-flag"},
		"cannot be combined":         {"-prefix", "", "-pattern", "lock:*"},
		"unexpected argument":        {"6379"},
		"scheme must be":             {"-addr", "http://" + addr},
		"invalid value for -max-ttl": {"-max-ttl", "soon"},
		"invalid value for -timeout": {"-timeout", "soon"},
	} {
		status, stdout, stderr := runAudit(t, append([]string{"-addr", addr}, args...)...)
		assert.Equal(t, 2, status, args)
		assert.Empty(t, stdout)
		assert.Contains(t, stderr, want)
	}

	status, _, stderr := runAudit(t, "-addr", addr, "-help")
	assert.Equal(t, 0, status)
	assert.Contains(t, stderr, "-max-ttl")
}

// Without permission for INFO, the audit must not imply that the eviction policy is safe.
func TestUnknownPolicy(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	addr, admin := server.Addr(), server.Client(t)
	require.NoError(t, admin.
		Do(t.Context(), "ACL", "SETUSER", "auditor", "on", ">"+password, "~*", "+@read").Err())
	url := "redis://auditor:" + password + "@" + addr

	status, stdout, stderr := runAudit(t, "-addr", url)
	assert.Equal(t, exitFailed, status, stderr)
	assert.Contains(t, stdout, "incomplete: the eviction policy of "+addr+" is unknown")
	assert.Contains(t, stdout, "+info")

	require.NoError(t, admin.Do(t.Context(), "ACL", "SETUSER", "auditor", "+info").Err())
	status, stdout, stderr = runAudit(t, "-addr", url)
	assert.Equal(t, exitOK, status, stderr)
	assert.Equal(t, addr+": 0 locks, 0 problems\n", stdout)
}

// On a hung server, -timeout applies instead of go-redis's longer read timeout.
func TestTimeout(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t)
	server.Hang()
	const belowReadTimeout = 2900 * time.Millisecond
	for _, mode := range []string{"-cluster=false", "-cluster"} {
		start := time.Now()
		status, _, stderr := runAudit(t, mode, "-addr", server.Addr(), "-timeout", "200ms")
		assert.Equal(t, 2, status)
		assert.Contains(t, stderr, server.Addr())
		assert.Less(t, time.Since(start), belowReadTimeout, mode)
	}
}
