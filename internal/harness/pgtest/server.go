// Package pgtest runs a real PostgreSQL for a test.
package pgtest

import (
	"bytes"
	"database/sql"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	_ "github.com/lib/pq" // the driver
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

const (
	requirePostgres = "REDISLOCK_REQUIRE_POSTGRES"
	shutdownTimeout = time.Minute
)

// Start runs a server on a private Unix socket until the test ends, and returns a client of its
// empty database.
//
// On Windows or without PostgreSQL, the test is skipped, or fails if REDISLOCK_REQUIRE_POSTGRES=1.
func Start(t *testing.T) *sql.DB {
	t.Helper()
	if runtime.GOOS == "windows" {
		redistest.SkipOrFail(t, requirePostgres, "no SIGINT on Windows to stop PostgreSQL with")
	}
	initdb, postgres := findProgram(t, "initdb"), findProgram(t, "postgres")
	// The path of t.TempDir can be too long for a Unix socket.
	dir, err := os.MkdirTemp("", "redislock-pg")
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	command := unprivileged(t, dir)

	dataDir := filepath.Join(dir, "data")
	create := command(initdb, "--pgdata", dataDir, "--username", "shop", "--auth", "trust",
		"--encoding", "UTF8", "--no-locale", "--no-sync")
	initdbOutput, err := create.CombinedOutput()
	require.NoError(t, err, "initdb: %s", initdbOutput)

	var output bytes.Buffer
	server := command(postgres, "-D", dataDir,
		"-c", "unix_socket_directories="+dir,
		"-c", "listen_addresses=", // no TCP
		"-c", "fsync=off")
	server.Stdout = &output
	server.Stderr = &output
	process := runServer(t, server)

	db, err := sql.Open("postgres", "host="+dir+" user=shop dbname=postgres sslmode=disable")
	require.NoError(t, err)
	t.Cleanup(func() { _ = db.Close() })
	if err := process.Poll(func() (bool, error) { return db.Ping() == nil, nil }); err != nil {
		process.Crash() // so that output can be read safely
		t.Fatalf("postgres did not start: %v, %v\n%s", err, db.Ping(), output.String())
	}
	return db
}

// runServer starts server, and shuts it down cleanly when the test ends.
func runServer(t *testing.T, server *exec.Cmd) *redistest.Process {
	t.Helper()
	process, err := redistest.Run(t, server)
	require.NoError(t, err)
	t.Cleanup(func() {
		_ = server.Process.Signal(os.Interrupt) // SIGKILL would leak shared memory
		select {
		case <-process.Exited():
		case <-time.After(shutdownTimeout):
		}
	})
	return process
}

// findProgram locates a PostgreSQL program. Debian installs them outside the PATH.
func findProgram(t *testing.T, name string) string {
	t.Helper()
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name)
	slices.Reverse(found) // the newest first
	missing := "no " + name + ": apt-get install postgresql, or brew install postgresql"
	return redistest.FindProgram(t, requirePostgres, missing, append(found, name)...)
}

// unprivileged returns a replacement for exec.Command. PostgreSQL refuses to run as root, so under
// root the commands run as the user postgres, who becomes the owner of dir.
func unprivileged(t *testing.T, dir string) func(name string, args ...string) *exec.Cmd {
	t.Helper()
	if os.Geteuid() != 0 {
		return exec.Command
	}
	u, err := user.Lookup("postgres")
	require.NoError(t, err)
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	require.NoError(t, os.Chown(dir, uid, gid))
	return func(name string, args ...string) *exec.Cmd {
		cmd := exec.Command("setpriv", "--reuid", u.Uid, "--regid", u.Gid, "--clear-groups",
			"--pdeathsig", "SIGKILL", // changing the user clears the one that redistest.Run sets
			name)
		cmd.Args = append(cmd.Args, args...)
		cmd.Dir = dir
		return cmd
	}
}
