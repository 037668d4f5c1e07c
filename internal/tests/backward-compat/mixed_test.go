package main

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/tools/gotest"
)

// Runs the tests in testdata/mixed, which use released and current code side by side.
func TestMixedVersions(t *testing.T) {
	t.Parallel()
	root := rootWithHistory(t)
	env, err := newWorkspace(root, t.TempDir())
	require.NoError(t, err)
	// The child inherits this variable. Reading it here makes it part of go test's cache key.
	t.Log("REDISLOCK_REQUIRE_REDIS=" + os.Getenv("REDISLOCK_REQUIRE_REDIS"))

	cmd := exec.Command("go", "test", "-vet=off", "-count=1", gotest.QuickBuild,
		"-v="+strconv.FormatBool(testing.Verbose()),
		"-race="+strconv.FormatBool(sim.RaceDetector),
		"-shuffle="+flag.Lookup("test.shuffle").Value.String())
	cmd.Dir = filepath.Join(root, mixedDir)
	cmd.Env = env
	out, err := cmd.CombinedOutput()
	t.Logf("%s\n%s", cmd, out)
	require.NoError(t, err)
}
