package redistest

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// outcome returns the skip or failure that test reports, or "".
func outcome(t *testing.T, test func(T)) string {
	r := &recorder{TB: t}
	var wg sync.WaitGroup
	wg.Go(func() { test(r) })
	wg.Wait()
	return r.text
}

// assertSkipsUnlessRequired checks that test is skipped, but fails where Redis is required.
func assertSkipsUnlessRequired(t *testing.T, reason string, test func(T)) {
	t.Helper()
	t.Setenv("REDISLOCK_REQUIRE_REDIS", "")
	assert.Equal(t, "skip: "+reason, outcome(t, test))
	t.Setenv("REDISLOCK_REQUIRE_REDIS", "1")
	assert.Equal(t, "fatal: REDISLOCK_REQUIRE_REDIS=1, but there is "+reason, outcome(t, test))
}

// installFake leaves one program on the PATH: a script that prints a server's version, such as
// "Redis server v=7.0.15", and then its arguments.
func installFake(t *testing.T, name, version string) {
	dir := t.TempDir()
	script := "#!/bin/sh\necho " + version + " sha=00000000:0 $*\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(script), 0o755))
	t.Setenv("PATH", dir)
}

func TestNoServerProgram(t *testing.T) {
	if !CanHang {
		t.Skip("on this system, Start skips a test before it looks for a server")
	}
	t.Setenv("PATH", t.TempDir())
	_, ok := Available()
	require.False(t, ok)

	const reason = "no redis-server: apt-get install redis-server, or brew install redis"
	assertSkipsUnlessRequired(t, reason, func(t T) { Start(t) })
	assertSkipsUnlessRequired(t, reason, func(t T) { NeedVersion(t, "7", "a feature") })
}

func TestNeedVersion(t *testing.T) {
	if !CanHang {
		t.Skip("the fake server is a shell script")
	}
	need := func(t T) { NeedVersion(t, "6.2.7", "a feature") }
	for _, version := range []string{"5.9.9", "6.0.16", "6.2.6"} {
		installFake(t, "redis-server", "Redis server v="+version)
		reason := "no Redis 6.2.7 or later for a feature: found redis-server " + version
		assertSkipsUnlessRequired(t, reason, need)
	}
	for _, version := range []string{"6.2.7", "6.2.14", "7.0.0", "10.0.0"} {
		installFake(t, "redis-server", "Redis server v="+version)
		assert.Empty(t, outcome(t, need), version)
	}
}

func TestWhichServersGetTheClusterBusOption(t *testing.T) {
	if !CanHang {
		t.Skip("the fake server is a shell script")
	}
	getsOption := func(args ...string) bool {
		s := Config{Args: args}.newServer(t)
		require.ErrorContains(t, s.start(), "has exited")
		return strings.Contains(s.out.String(), "--cluster-bus-port-protected-mode no")
	}
	for version, want := range map[string]bool{
		"Redis server v=6.2.14":   false,
		"Redis server v=7.0.15":   false,
		"Redis server v=8.8.0":    false,
		"Redis server v=8.10.5":   false,
		"Redis server v=8.11.240": true,
		"Redis server v=8.12.2":   true,
		"Redis server v=9.0.0":    true,
		"Valkey server v=9.2.2":   false,
	} {
		installFake(t, "redis-server", version)
		assert.Equal(t, want, getsOption("--cluster-enabled", "yes"), version)
		assert.False(t, getsOption(), "%s, outside a cluster", version)
	}
}

func TestWindowsPortIsOnlyForPrograms(t *testing.T) {
	if CanHang {
		t.Skip("only for Windows")
	}
	installFake(t, "redis-server.exe", "Redis server v=7.0.0")
	const reason = "no SIGSTOP on this system, which the real-server tests need"
	assertSkipsUnlessRequired(t, reason, func(t T) { Start(t) })

	assert.NoError(t, WithScope(false, func(s *Scope) error {
		assert.FileExists(t, serverProgram(s))
		return nil
	}))
}
