package textdiff

import (
	"fmt"
	"io"
	"strings"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gosource"
)

// Print prints a unified diff in colour, and otherwise unchanged.
func Print(out io.Writer, text string, pen term.Pen) {
	for _, line := range gosource.Lines(text) {
		fmt.Fprintln(out, styleOf(line, pen)(line))
	}
}

func styleOf(line string, pen term.Pen) func(string) string {
	switch {
	case strings.HasPrefix(line, "--- "), strings.HasPrefix(line, "+++ "):
		return pen.Bold
	case line[0] == '@':
		return pen.Cyan
	case line[0] == '-':
		return pen.Red
	case line[0] == '+':
		return pen.Green
	}
	return func(text string) string { return text }
}
