package story

// "go test ./03-safe-release" discards the output of a passing package. To show the timeline
// anyway, Main writes it to the controlling terminal, but only if the go command tests this one
// package, in the foreground, with its output on the terminal.
//
// Nothing here can fail a test. If any step fails, as on Windows, the timeline goes to standard
// output, where -v and -C show it.

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/redislock/internal/harness/term"
)

// disableTestCache withholds the log that the go command needs to cache a result. With a cached
// result, even one from "go test ./...", the test binary would not run and could print nothing.
func disableTestCache() { _ = flag.Set("test.testlogfile", "") }

// openTerminal opens the controlling terminal if the timeline should go there.
func openTerminal() (*os.File, bool) {
	if testing.Verbose() || term.IsTerminal(os.Stdout) {
		return nil, false // Standard output is visible.
	}
	parent := inspect(strconv.Itoa(os.Getppid()))
	onTerminal := strings.HasPrefix(parent.stdout, "/dev/pts/") ||
		strings.HasPrefix(parent.stdout, "/dev/tty")
	if !onTerminal || !parent.foreground || !testsOnePackage(parent.args) {
		return nil, false
	}
	tty, err := os.OpenFile("/dev/tty", os.O_WRONLY, 0)
	return tty, err == nil
}

// testsOnePackage reports whether a go command line names exactly one package.
func testsOnePackage(args []string) bool {
	packages := 0
	for i := 1; i < len(args); i++ {
		switch arg := args[i]; {
		case arg == "-C" || arg == "-run" || arg == "-skip" || arg == "-coverprofile":
			i++ // The flag's value can look like a package.
		case arg == "all" || strings.Contains(arg, "..."):
			return false
		case strings.HasPrefix(arg, "."), filepath.IsAbs(arg),
			strings.HasPrefix(arg, "example.com/redislock/"):
			packages++
		}
	}
	return packages == 1
}

// process describes a running process. Fields that cannot be determined are zero.
type process struct {
	args       []string
	stdout     string // the path of its standard output
	foreground bool
}

func inspect(pid string) process {
	switch runtime.GOOS {
	case "linux":
		return inspectWithProcfs(pid)
	case "windows":
		return process{}
	}
	return inspectWithCommands(pid)
}

func inspectWithProcfs(pid string) process {
	cmdline, _ := os.ReadFile("/proc/" + pid + "/cmdline")
	stdout, _ := os.Readlink("/proc/" + pid + "/fd/1")
	stat, _ := os.ReadFile("/proc/" + pid + "/stat")
	const group, foregroundGroup = 4, 7 // pgrp and tpgid in proc_pid_stat(5)
	fields := strings.Fields(string(stat))
	return process{
		args:       strings.Split(string(cmdline), "\x00"),
		stdout:     stdout,
		foreground: len(fields) > foregroundGroup && fields[group] == fields[foregroundGroup],
	}
}

// inspectWithCommands uses ps and lsof, which macOS includes.
func inspectWithCommands(pid string) process {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	run := func(name string, args ...string) string {
		out, _ := exec.CommandContext(ctx, name, args...).Output()
		return strings.TrimSpace(string(out))
	}
	// With -Fn, lsof prints the path on a line that starts with "n".
	_, stdout, _ := strings.Cut(run("lsof", "-a", "-p", pid, "-d", "1", "-Fn"), "\nn")
	return process{
		args:       strings.Fields(run("ps", "-ww", "-o", "args=", "-p", pid)),
		stdout:     stdout,
		foreground: strings.Contains(run("ps", "-o", "stat=", "-p", pid), "+"),
	}
}
