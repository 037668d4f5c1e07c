package main

import (
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/sim"
)

// Runs the tests in testdata/mixed, which use released and current code side by side.
func TestMixedVersions(t *testing.T) {
	t.Parallel()
	root := rootWithHistory(t)
	work, err := newWorkspace(root, t.TempDir())
	require.NoError(t, err)
	// The child inherits this variable. Reading it here makes it part of go test's cache key.
	t.Log("REDISLOCK_REQUIRE_REDIS=" + os.Getenv("REDISLOCK_REQUIRE_REDIS"))

	run(t, filepath.Join(root, mixedDir), work.env, "go", "test", "-vet=off", "-count=1",
		"-gcflags=example.com/released/...=-N -l -dwarf=false", // compiles faster
		"-v="+strconv.FormatBool(testing.Verbose()),
		"-race="+strconv.FormatBool(sim.RaceDetector),
		"-shuffle="+flag.Lookup("test.shuffle").Value.String())
}
