//go:build unix

package around_test

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	watchdog "example.com/redislock/04-watchdog"
)

func TestKillingAProcessGroup(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("needs sh")
	}
	// The child waits until its input is closed, so it exits even if the test is killed.
	// Without "; true", the job's shell could replace itself with the child.
	const job = `sh -c 'echo started; read line; echo still running'; true`

	t.Run("stops an ordinary child", func(t *testing.T) {
		assert.Empty(t, outputUnderNextHolder(t, job))
	})
	t.Run("misses a child under timeout", func(t *testing.T) {
		version, err := exec.Command("timeout", "--version").Output()
		if err != nil || !strings.Contains(string(version), "GNU coreutils") {
			t.Skip("needs GNU timeout")
		}
		assert.Equal(t, "still running\n", outputUnderNextHolder(t, "timeout 60 "+job))
	})
}

// outputUnderNextHolder starts a shell job under the lock, and shuts its holder down. It returns
// what the job prints while the next holder has the lock.
func outputUnderNextHolder(t *testing.T, job string) string {
	rdb := redis.NewClient(&redis.Options{Addr: miniredis.RunT(t).Addr()})
	defer rdb.Close()
	jobStdin, toJob := newPipe(t)
	fromJob, jobStdout := newPipe(t)
	require.NoError(t, fromJob.SetReadDeadline(time.Now().Add(time.Minute)))
	output := bufio.NewReader(fromJob)

	ctx, shutDown := context.WithCancel(t.Context())
	defer shutDown()
	err := watchdog.Do(ctx, rdb, "job", time.Hour, func(ctx context.Context) error {
		cmd := exec.CommandContext(ctx, "sh", "-c", job)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
		cmd.Stdin, cmd.Stdout = jobStdin, jobStdout
		require.NoError(t, cmd.Start())
		require.NoError(t, jobStdout.Close())

		_, err := output.ReadString('\n')
		require.NoError(t, err, "the child starts")
		shutDown()
		return cmd.Wait()
	})
	require.EqualError(t, err, "signal: killed")

	next, err := watchdog.TryLock(t.Context(), rdb, "job", time.Hour)
	require.NoError(t, err, "the next holder enters at once")
	defer func() { assert.NoError(t, next.Unlock(t.Context())) }()
	require.NoError(t, toJob.Close())
	rest, err := io.ReadAll(output)
	require.NoError(t, err, "the output ends when the job's last process exits")
	return string(rest)
}

// newPipe returns a pipe that, unlike those of exec.Cmd, stays open after Wait.
func newPipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	t.Cleanup(func() {
		_ = r.Close()
		_ = w.Close()
	})
	return r, w
}
