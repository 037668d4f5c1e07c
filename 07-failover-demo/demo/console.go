package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"example.com/redislock/internal/harness/term"
)

// console prints the demo's log and, on a terminal, a status line below it.
type console struct {
	out        io.Writer
	isTerminal bool
	transcript strings.Builder // the log without the status lines

	task      string
	taskStart time.Time
}

func newConsole(f *os.File) *console {
	return &console{out: f, isTerminal: term.IsTerminal(f)}
}

// eraseLine returns the cursor to the first column and clears the line.
const eraseLine = "\r\x1b[K"

func (c *console) linef(format string, args ...any) {
	if c.isTerminal {
		fmt.Fprint(c.out, eraseLine)
	}
	fmt.Fprintf(io.MultiWriter(c.out, &c.transcript), format+"\n", args...)
}

// beginTask sets the status line's prefix and restarts its clock.
func (c *console) beginTask(name string) {
	c.task = name
	c.taskStart = time.Now()
}

func (c *console) status(text string) {
	if c.isTerminal {
		elapsed := time.Since(c.taskStart).Seconds()
		fmt.Fprintf(c.out, "%s%s: %s (%.1fs)", eraseLine, c.task, text, elapsed)
	}
}
