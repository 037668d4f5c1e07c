package passwords_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
	"example.com/redislock/internal/harness/testenv"
	"example.com/redislock/internal/tools/gotest"
)

// This runs a lifted lock's smoke test with valid and invalid addresses and passwords.
func TestSmokeTestDoesNotLeakPasswords(t *testing.T) {
	testenv.SkipUnlessLong(t)
	binary := buildSmokeTest(t)
	server := miniredis.RunT(t)
	server.RequireAuth(redistest.Password)
	const right, wrong = redistest.Password, redistest.SecretMarker
	url := func(scheme, password string) string {
		return scheme + "://:" + password + "@" + server.Addr()
	}

	for _, tt := range []struct{ addr, password, wantOutput string }{
		{addr: url("redis", right), wantOutput: "PASS"},
		{addr: server.Addr(), password: right, wantOutput: "PASS"},
		{addr: server.Addr(), password: wrong, wantOutput: "WRONGPASS"},
		{addr: url("redis", wrong), wantOutput: "WRONGPASS"},
		{addr: url("redis", right+"/%zz"), wantOutput: "is not a URL"},
		{addr: url("rediss", right), wantOutput: "rediss:// is for a port with TLS"},
	} {
		cmd := exec.Command(binary, "-test.v", "-test.run=^TestLock$")
		cmd.Env = append(os.Environ(), "REDIS_ADDR="+tt.addr, "REDIS_PASSWORD="+tt.password)
		out, _ := cmd.CombinedOutput() // most cases fail on purpose
		require.NotContains(t, string(out), redistest.SecretMarker)
		require.Contains(t, string(out), tt.wantOutput)
	}
}

// buildSmokeTest lifts lock 04 into a new module and returns the path of its test binary.
func buildSmokeTest(t *testing.T) string {
	const repoRoot = "../../../.."
	module := t.TempDir()
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join(repoRoot, name))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(module, name), text, 0o644))
	}
	runGo := func(args ...string) {
		out, err := exec.Command("go", args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	binary := filepath.Join(module, "lock.test")
	dest := filepath.Join(module, "lock")
	runGo("run", "-C", repoRoot, "./internal/tools/maketargets", "lift", "04", dest, "lock")
	runGo("test", "-C", module, gotest.QuickBuild, "-c", "-o", binary, "./lock")
	return binary
}
