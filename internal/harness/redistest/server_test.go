package redistest

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"example.com/redislock/internal/harness/resp"
)

// persistent are the args of a server that saves every write before it replies.
var persistent = []string{"--appendonly", "yes", "--appendfsync", "always"}

// A restarted server keeps its address, and keeps its data only with persistence.
func TestRestart(t *testing.T) {
	for _, tc := range []struct {
		name      string
		args      []string
		wantValue string
	}{
		{name: "without persistence", wantValue: ""},
		{name: "with persistence", args: persistent, wantValue: "v"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			ctx := t.Context()
			s := Start(t, tc.args...)
			oldAddr, oldPID := s.Addr(), s.pid()
			c := s.Client(t)
			require.NoError(t, c.Set(ctx, "k", "v", 0).Err())

			s.Restart()
			require.False(t, alive(oldPID))
			require.Equal(t, oldAddr, s.Addr())
			require.Equal(t, tc.wantValue, c.Get(ctx, "k").Val())
		})
	}
}

func TestCrashClosesThePort(t *testing.T) {
	s := Start(t)
	s.Crash()
	require.False(t, alive(s.pid()))
	_, err := net.Dial("tcp", s.Addr())
	require.Error(t, err)
}

func TestServersShareNoData(t *testing.T) {
	ctx := t.Context()
	a, b := Start(t), Start(t)
	require.NoError(t, a.Client(t).Set(ctx, "k", "v", 0).Err())
	require.ErrorIs(t, b.Client(t).Get(ctx, "k").Err(), redis.Nil)
}

// A paused server executes buffered commands only after Resume.
func TestHangDefersCommandsUntilResume(t *testing.T) {
	ctx := t.Context()
	s := Start(t)
	c := s.Client(t)
	raw, err := net.Dial("tcp", s.Addr())
	require.NoError(t, err)
	defer raw.Close()

	for i := range 20 {
		s.Hang()
		sent := time.Now()
		_, err := fmt.Fprintf(raw, "SET k %d\r\n", i)
		require.NoError(t, err)
		require.NoError(t, raw.SetReadDeadline(sent.Add(20*time.Millisecond)))
		_, err = bufio.NewReader(raw).ReadByte()
		require.ErrorIs(t, err, os.ErrDeadlineExceeded)

		s.Resume()
		require.NoError(t, raw.SetReadDeadline(time.Now().Add(waitTimeout)))
		line, err := bufio.NewReader(raw).ReadString('\n')
		require.NoError(t, err)
		require.Equal(t, "+OK\r\n", line)
		require.Equal(t, strconv.Itoa(i), c.Get(ctx, "k").Val())
	}
}

// Commands sent to a paused server are lost if it is killed.
func TestCrashDiscardsDeferredCommands(t *testing.T) {
	ctx := t.Context()
	s := Start(t, persistent...)
	s.Hang()
	raw, err := net.Dial("tcp", s.Addr())
	require.NoError(t, err)
	defer raw.Close()
	_, err = raw.Write([]byte("SET k v\r\n"))
	require.NoError(t, err)

	s.Restart()
	require.ErrorIs(t, s.Client(t).Get(ctx, "k").Err(), redis.Nil)
}

// A port conflict is distinguished from other startup errors.
func TestServerThatDoesNotStart(t *testing.T) {
	first := Start(t)
	second := &Server{t: t, path: first.path, dir: t.TempDir(), port: first.port}
	require.ErrorIs(t, second.start(), errPortInUse)
	second.config.Args = []string{"--no-such-option", "1"}
	require.ErrorContains(t, second.start(), "has exited: exit status 1")
	require.Contains(t, second.out.String(), "no-such-option")
}

// Sentinels that still monitor a killed server would erase a new one on the same port.
func TestPortsAreNotReusedSoon(t *testing.T) {
	seen := map[int]bool{}
	for range portsPerProcess / 2 { // other processes may be using some
		port, err := freePort()
		require.NoError(t, err)
		require.False(t, seen[port], "%d was reused", port)
		seen[port] = true
	}
}

// The second claim stands for a process whose pid selects the same block.
func TestProcessesDoNotSharePorts(t *testing.T) {
	port, err := freePort()
	require.NoError(t, err)

	other, err := claimBlock()
	require.NoError(t, err)
	defer other.Close()

	otherPort := other.Addr().(*net.TCPAddr).Port
	require.NotEqual(t, port/portsPerProcess, otherPort/portsPerProcess)
}

// Another process may briefly occupy the port of a restarting server.
func TestRestartWaitsForItsPort(t *testing.T) {
	s := Start(t)
	s.Crash()
	l, err := net.Listen("tcp", s.Addr())
	require.NoError(t, err)
	time.AfterFunc(200*time.Millisecond, func() { l.Close() })
	s.Restart()
	require.NoError(t, s.Client(t).Ping(t.Context()).Err())
}

// No process, directory or goroutine outlives its test.
func TestNothingLeaks(t *testing.T) {
	serverProgram(t) // skips or fails the test if redis-server is missing
	before := goleak.IgnoreCurrent()
	var pids []int
	var dir string
	t.Run("a test that leaves everything open", func(t *testing.T) {
		s := Start(t)
		dir = s.dir
		p := NewProxy(t, s.Addr())
		require.NoError(t, p.Client(t).Set(t.Context(), "k", "v", 0).Err())
		late := p.DeliverLate(resp.Named("SET"))
		c := p.Client(t, noRetries)
		go c.Set(context.Background(), "k", "held", 0)
		eventually(t, late.Caught)
		pids = append(pids, s.pid())
		s.Restart()
		pids = append(pids, s.pid())
		s.Hang()
	})
	for _, pid := range pids {
		require.False(t, alive(pid))
	}
	require.NoDirExists(t, dir)
	goleak.VerifyNone(t, before)
}

// The test runs itself in a child process, which starts a server and panics on another goroutine.
// No cleanup runs then, so only the kernel can kill the server.
func TestServerDiesWithTheTestBinary(t *testing.T) {
	if os.Getenv("REDISTEST_PANIC") == "1" {
		s := Start(t)
		fmt.Printf("pid %d\n", s.pid())
		go panic("on purpose")
		select {}
	}
	if runtime.GOOS != "linux" {
		t.Skip("only Linux kills a process when its parent dies")
	}
	serverProgram(t) // skips or fails the test if redis-server is missing
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	// The child cannot remove its temporary files, so it puts them in this test's directory.
	cmd.Env = append(os.Environ(), "REDISTEST_PANIC=1", "TMPDIR="+t.TempDir())
	out, err := cmd.Output()
	require.Error(t, err)
	_, rest, ok := strings.Cut(string(out), "pid ")
	require.True(t, ok, "%s", out)
	line, _, _ := strings.Cut(rest, "\n")
	pid, err := strconv.Atoi(line)
	require.NoError(t, err)
	eventually(t, func() bool { return !alive(pid) })
}

// alive reports whether a process is running. A zombie is not.
func alive(pid int) bool {
	if runtime.GOOS == "linux" {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		return err == nil && !strings.Contains(string(stat), ") Z ")
	}
	p, err := os.FindProcess(pid)
	return err == nil && p.Signal(syscall.Signal(0)) == nil
}
