package experiment

import (
	"fmt"
	"io"
	"os"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/textdiff"
)

// printer writes a command's output, in colour if its Pen allows.
type printer struct {
	io.Writer
	term.Pen
}

func (p *printer) printf(format string, args ...any) { fmt.Fprintf(p, format, args...) }

// testEnv returns the environment for tests whose output is captured and then printed by p.
func (p *printer) testEnv() []string {
	if p.Pen {
		return append(os.Environ(), "REDISLOCK_COLOUR=1")
	}
	return os.Environ()
}

func (p *printer) printDiff(text string) { textdiff.Render(p.Writer, text, p.Pen) }

// progress shows a status line on a terminal until the returned function is called.
func progress(status string) (erase func()) {
	if !term.IsTerminal(os.Stderr) {
		return func() {}
	}
	fmt.Fprint(os.Stderr, status)
	return func() { fmt.Fprint(os.Stderr, "\r\x1b[K") }
}
