package redistest

import (
	"fmt"
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// Process is a running program. It is killed when the test ends.
type Process struct {
	t      T
	cmd    *exec.Cmd
	out    *syncBuffer // set by launch; nil for other programs
	exited chan struct{}
}

// Run starts a command. Its output goes to cmd.Stdout and cmd.Stderr.
func Run(t T, cmd *exec.Cmd) (*Process, error) {
	p := &Process{t: t, cmd: cmd, exited: make(chan struct{})}
	// Wait also waits for forked children, such as a background save, to close the output.
	cmd.WaitDelay = waitTimeout
	tieToParent(cmd)
	started := make(chan error)
	go func() {
		// Linux sends the parent-death signal when the forking thread exits, so keep that thread
		// alive as long as the process.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait() // usually "signal: killed"
			close(p.exited)
		}
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	t.Cleanup(p.Crash)
	return p, nil
}

// Exited is closed when the process has exited and all its output has been copied.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Hang pauses the process with SIGSTOP and waits until all its threads have stopped. It panics
// unless [CanHang] is true.
func (p *Process) Hang() {
	p.t.Helper()
	if err := sendStop(p.cmd.Process); err != nil {
		p.t.Errorf("redistest: hang: %v", err)
		return
	}
	err := p.Poll(func() (bool, error) { return isStopped(p.pid()) })
	if err != nil {
		p.t.Errorf("redistest: hang: %v", err)
	}
}

// Resume continues a paused process.
func (p *Process) Resume() {
	p.t.Helper()
	if err := sendCont(p.cmd.Process); err != nil {
		p.t.Errorf("redistest: resume: %v", err)
	}
}

// Terminate starts a clean shutdown with SIGTERM, as a service manager does. It does not wait.
func (p *Process) Terminate() {
	p.t.Helper()
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		p.t.Errorf("redistest: terminate: %v", err)
	}
}

// Crash kills the process with SIGKILL and waits for it to exit. A paused process dies without
// executing the commands that were sent to it in the meantime.
func (p *Process) Crash() {
	_ = p.cmd.Process.Kill() // fails if it has already exited
	<-p.exited
}

func (p *Process) pid() int { return p.cmd.Process.Pid }

// Poll calls done until it returns true or an error, the process exits, or waitTimeout passes.
func (p *Process) Poll(done func() (bool, error)) error {
	deadline := time.After(waitTimeout)
	delay := pollInterval
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-time.After(delay):
		case <-p.exited:
			return fmt.Errorf("the process has exited: %v", p.cmd.ProcessState)
		case <-deadline:
			return fmt.Errorf("timed out after %v", waitTimeout)
		}
		delay = min(delay+time.Millisecond, maxPollInterval)
	}
}

// await is like Poll, but fails the test on an error.
func (p *Process) await(what string, done func() (bool, error)) {
	p.t.Helper()
	if err := p.Poll(done); err != nil {
		p.t.Fatalf("redistest: waiting until %s: %v", what, err)
	}
}
