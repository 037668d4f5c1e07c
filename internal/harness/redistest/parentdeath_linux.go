package redistest

import (
	"os/exec"
	"syscall"
)

// tieToParent makes a command die with the test binary even if no cleanup runs, as after a panic
// in a goroutine, -timeout or SIGKILL.
func tieToParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
