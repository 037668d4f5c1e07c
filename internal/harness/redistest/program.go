package redistest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// FindProgram returns the path of the first of the named programs that is installed. If there is
// none, it skips the test, or fails it if the environment variable requireEnv is 1.
//
// The skipMessage must complete the sentence "there is ...", as in "no psql: install postgresql".
func FindProgram(t T, requireEnv, skipMessage string, names ...string) string {
	t.Helper()
	if path, ok := lookPath(names); ok {
		return path
	}
	SkipOrFail(t, requireEnv, skipMessage)
	return ""
}

// SkipOrFail skips the test, or fails it if requireEnv is 1. See [FindProgram] for the arguments.
func SkipOrFail(t T, requireEnv, skipMessage string) {
	t.Helper()
	if os.Getenv(requireEnv) == "1" {
		t.Fatal(requireEnv + "=1, but there is " + skipMessage)
	}
	t.Skip(skipMessage)
}

func lookPath(names []string) (path string, ok bool) {
	for _, name := range names {
		if path, err := exec.LookPath(name); err == nil {
			return path, true
		}
	}
	return "", false
}

const requireRedis = "REDISLOCK_REQUIRE_REDIS"

var serverPrograms = []string{"redis-server", "valkey-server"}

// Available returns the server program that Start would run.
func Available() (path string, ok bool) { return lookPath(serverPrograms) }

func serverProgram(t T) string {
	t.Helper()
	if _, isProgram := t.(*Scope); !isProgram && !CanHang {
		SkipOrFail(t, requireRedis, "no SIGSTOP on this system, which the real-server tests need")
	}
	const skipMessage = "no redis-server: apt-get install redis-server, or brew install redis"
	return FindProgram(t, requireRedis, skipMessage, serverPrograms...)
}

// NeedVersion treats a server that is older than oldest, such as "6.2.7", like a missing one. The
// feature says what the test needs that version for.
func NeedVersion(t T, oldest, feature string) {
	t.Helper()
	serverProgram(t) // skips or fails the test if there is none
	installed, err := Version()
	if err != nil {
		t.Fatalf("redistest: read the server's version: %v", err)
	}
	_, number, _ := strings.Cut(installed, " ")
	if isOlder(number, oldest) {
		SkipOrFail(t, requireRedis,
			fmt.Sprintf("no Redis %s or later for %s: found %s", oldest, feature, installed))
	}
}

func isOlder(number, than string) bool {
	return slices.Compare(parseVersion(number), parseVersion(than)) < 0
}

func parseVersion(number string) []int {
	var major, minor, patch int
	_, _ = fmt.Sscanf(number, "%d.%d.%d", &major, &minor, &patch) // An omitted part is 0.
	return []int{major, minor, patch}
}

// Version returns the server's name and version, such as "redis-server 7.0.15".
func Version() (string, error) {
	path, _ := Available()
	_, number, err := readVersion(path)
	return filepath.Base(path) + " " + number, err
}

// readVersion returns what a server program calls itself, such as "Redis server" and "7.0.15".
func readVersion(path string) (product, number string, err error) {
	out, err := exec.Command(path, "--version").Output() // "Redis server v=7.0.15 sha=..."
	product, rest, _ := strings.Cut(string(out), " v=")
	number, _, _ = strings.Cut(rest, " ")
	return product, number, err
}
