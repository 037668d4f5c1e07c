package redistest

import (
	"os"
	"os/exec"
	"path/filepath"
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
	if os.Getenv(requireEnv) == "1" {
		t.Fatal(requireEnv + "=1, but there is " + skipMessage)
	}
	t.Skip(skipMessage)
	return ""
}

func lookPath(names []string) (path string, ok bool) {
	for _, name := range names {
		if path, err := exec.LookPath(name); err == nil {
			return path, true
		}
	}
	return "", false
}

var serverPrograms = []string{"redis-server", "valkey-server"}

// Available returns the server program that Start would run.
func Available() (path string, ok bool) { return lookPath(serverPrograms) }

func serverProgram(t T) string {
	t.Helper()
	const skipMessage = "no redis-server: apt-get install redis-server, or brew install redis"
	return FindProgram(t, "REDISLOCK_REQUIRE_REDIS", skipMessage, serverPrograms...)
}

// Version returns the server's name and version, such as "redis-server 7.0.15".
func Version() (string, error) {
	path, _ := Available()
	out, err := exec.Command(path, "--version").Output() // "Redis server v=7.0.15 sha=..."
	_, rest, _ := strings.Cut(string(out), " v=")
	number, _, _ := strings.Cut(rest, " ")
	return filepath.Base(path) + " " + number, err
}
