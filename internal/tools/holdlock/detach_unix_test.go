//go:build unix

package main

import (
	"bufio"
	"context"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

// startProgram starts a holder in its own process group, as a shell does, and returns once it has
// acquired the lock. It takes the server's address from the command that the holder prints for a
// second terminal. The server stops 3 s after its last client has gone.
func startProgram(t *testing.T, pathEnv string) (group int, serverAddr string) {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, self, "-chapter=03", "-ttl=3s", "-idle=3s")
	cmd.Env = append(os.Environ(), runMainEnv+"=1", "PATH="+pathEnv)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Stderr = t.Output()
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // Wait always fails, because the test kills the holder.

	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if _, rest, ok := strings.Cut(lines.Text(), "make run CH=03 ADDRS="); ok {
			serverAddr = strings.TrimSuffix(rest, " TTL=3s")
		}
		if strings.Contains(lines.Text(), "acquired") {
			break
		}
	}
	require.NotEmpty(t, serverAddr, "no command for the second terminal")
	return cmd.Process.Pid, serverAddr
}

func TestServerOutlivesHolderAndThenStops(t *testing.T) {
	// With an empty PATH, the program finds no redis-server and starts an embedded one.
	for name, pathEnv := range map[string]string{"default": os.Getenv("PATH"), "embedded": ""} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			group, addr := startProgram(t, pathEnv)
			rdb := redis.NewClient(&redis.Options{Addr: addr})

			require.NoError(t, syscall.Kill(-group, syscall.SIGSTOP))
			require.Eventually(t, func() bool {
				return rdb.Get(t.Context(), "lock:"+lockName).Err() == redis.Nil
			}, time.Minute, 100*time.Millisecond, "the key expires while the holder is suspended")
			require.True(t, hasOtherClients(rdb), "a suspended holder is still a client")

			require.NoError(t, syscall.Kill(-group, syscall.SIGKILL))
			require.NoError(t, rdb.Ping(t.Context()).Err())

			require.NoError(t, rdb.Close())
			require.Eventually(t, func() bool {
				// Dialling would count as a client, so test whether the port is free instead.
				listener, err := net.Listen("tcp", addr)
				return err == nil && listener.Close() == nil
			}, time.Minute, 100*time.Millisecond, "the unused server stops")
		})
	}
}
