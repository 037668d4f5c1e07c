package redistest

import (
	"os/exec"
	"strings"
)

// loggedLines is how much of a failed server's output goes into the test's log.
const loggedLines = 5

// launch starts a server. If it exits by itself and the test fails, its last output is logged.
func launch(t T, path, dir string, args []string) (*Process, error) {
	out := new(syncBuffer)
	cmd := exec.Command(path, args...)
	cmd.Dir = dir
	cmd.Stdout = out
	cmd.Stderr = out
	p, err := Run(t, cmd)
	if err != nil {
		return nil, err
	}
	p.out = out
	t.Cleanup(func() {
		p.Crash()
		if t.Failed() && cmd.ProcessState.String() != "signal: killed" {
			tail := lastLines(out.String(), loggedLines)
			t.Logf("last output of %s (pid %d):\n%s", cmd, p.pid(), tail)
		}
	})
	return p, nil
}

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// awaitOutput waits until a starting server has printed text.
func (p *Process) awaitOutput(text string) error {
	err := p.Poll(func() (bool, error) { return strings.Contains(p.out.String(), text), nil })
	if err != nil && strings.Contains(p.out.String(), "already in use") {
		return errPortInUse
	}
	return err
}
