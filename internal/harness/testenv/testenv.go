// Package testenv has what test packages share: a TestMain, the switch for slow tests, a retry for
// timeouts, and a loop that breaks the connection at each command of a recipe.
package testenv

import (
	"os"
	"slices"
	"strconv"
	"testing"

	"go.uber.org/goleak"

	"example.com/redislock/internal/harness/sim"
)

// Main is the TestMain of a package that uses the simulator. It fails if a goroutine outlives the
// tests. A package with scenarios uses story.Main instead.
func Main(m *testing.M) {
	sim.TuneProcess()
	goleak.VerifyTestMain(m)
}

const longVariable = "REDISLOCK_LONG"

// Long reports whether the slow tests are enabled.
func Long() bool {
	off := []string{"", "0", "false", "no", "off"}
	return !slices.Contains(off, os.Getenv(longVariable))
}

// SkipUnlessLong skips a slow test unless those are enabled.
func SkipUnlessLong(t *testing.T) {
	t.Helper()
	if !Long() {
		t.Skip("slow: set " + longVariable + "=1 to run it")
	}
}

// LongRunSize scales the size of an optional, slow test: it returns 0 if REDISLOCK_LONG is not
// set, size for 1, and a tenth of size for 0.1.
func LongRunSize(size int) int {
	scale, _ := strconv.ParseFloat(os.Getenv(longVariable), 64)
	return int(scale * float64(size))
}
