//go:build linux || darwin

package story

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/creack/pty"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/tools/gotest"
)

// runInTerminal runs a shell command in the repository's root, and returns what a terminal shows.
func runInTerminal(t *testing.T, command string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("runs the go command")
	}
	if sim.RaceDetector {
		t.Skip("the race detector does not cover the child process")
	}
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("sh is not installed")
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir = "../../.."
	cmd.Env = append(os.Environ(), "NO_COLOR=1", "REDISLOCK_COLOUR=",
		"GOFLAGS="+os.Getenv("GOFLAGS")+" -vet=off -v=false '"+gotest.QuickBuild+"'")
	terminal, err := pty.Start(cmd)
	require.NoError(t, err)
	defer terminal.Close()

	screen, _ := io.ReadAll(terminal) // Linux reports the end of the output as EIO.
	require.NoError(t, cmd.Wait(), "%s", screen)
	return strings.ReplaceAll(string(screen), "\r\n", "\n")
}

// The first command would normally cache the result, and the second would then print only "ok".
func TestGoTestShowsTheRaceInATerminal(t *testing.T) {
	assert.Regexp(t, `^(ok .*\n)+$`, runInTerminal(t, "go test ./03-safe-release/..."))

	screen := runInTerminal(t, "go test ./03-safe-release")
	assert.Regexp(t, `(?s)\n>> +DEL → 1 .*EVAL release → 0 .*\nok `, screen)
	assert.NotContains(t, screen, "\x1b", "NO_COLOR is set")
}

func TestTimelineIsPrintedOnceOrNotAtAll(t *testing.T) {
	for name, tt := range map[string]struct {
		command string
		want    int
	}{
		"-v in a pipe": {"go test -v ./03-safe-release -run GetThenDel | cat", 1},
		"-C in a pipe": {"go test -C ./03-safe-release -run GetThenDel | cat", 1},
		"redirected":   {"go test ./03-safe-release -run GetThenDel >/dev/null", 0},
		"background":   {"set -m; go test ./03-safe-release -run GetThenDel & wait $!", 0},
	} {
		t.Run(name, func(t *testing.T) {
			screen := runInTerminal(t, tt.command)
			assert.Equal(t, tt.want, strings.Count(screen, "EVAL release → 0"), screen)
		})
	}
}

func TestTestsOnePackage(t *testing.T) {
	for command, want := range map[string]bool{
		"go test ./03-safe-release":                 true,
		"/usr/bin/go test -count 1 . -run .":        true,
		"go test example.com/redislock/04-watchdog": true,
		"go test -C ./03-safe-release":              false,
		"go test ./03-safe-release ./04-watchdog":   false,
		"go test ./...":                             false,
		"go test all":                               false,
		"":                                          false,
	} {
		assert.Equal(t, want, testsOnePackage(strings.Fields(command)), command)
	}
}

func TestInspectToleratesFailure(t *testing.T) {
	t.Setenv("PATH", "") // no ps and no lsof
	for _, p := range []process{inspectWithProcfs("0"), inspectWithCommands("0")} {
		assert.False(t, p.foreground)
		assert.Empty(t, p.stdout)
	}
}
