//go:build unix

package redistest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
)

// CanHang reports whether Hang and Resume work on this system.
const CanHang = true

func sendStop(p *os.Process) error { return p.Signal(syscall.SIGSTOP) }
func sendCont(p *os.Process) error { return p.Signal(syscall.SIGCONT) }

// isStopped reports whether SIGSTOP has taken effect. It avoids wait4 with WUNTRACED, which could
// steal the exit status from the pending cmd.Wait.
func isStopped(pid int) (bool, error) {
	if runtime.GOOS == "linux" {
		return allThreadsStopped(pid)
	}
	state, err := exec.Command("ps", "-o", "stat=", "-p", strconv.Itoa(pid)).Output()
	return isStoppedState(string(state)), err
}

// allThreadsStopped checks every thread in /proc, because a signal stops them one by one.
func allThreadsStopped(pid int) (bool, error) {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	if err != nil || len(threads) == 0 {
		return false, err
	}
	for _, file := range threads {
		content, err := os.ReadFile(file)
		if err != nil {
			return false, nil // the thread has just exited; poll again
		}
		// The format is "id (name) state ...", and the name may contain any character.
		stat := string(content)
		afterName := stat[strings.LastIndex(stat, ")")+1:]
		if !isStoppedState(afterName) {
			return false, nil
		}
	}
	return true, nil
}

// isStoppedState reports whether text starts with T, the state of a stopped process in ps(1).
func isStoppedState(text string) bool {
	return strings.HasPrefix(strings.TrimSpace(text), "T")
}
