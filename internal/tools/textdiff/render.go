package textdiff

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"unicode/utf8"

	xterm "golang.org/x/term"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
)

// Print prints a unified diff in colour, and otherwise unchanged.
func Print(out io.Writer, text string, pen term.Pen) {
	for _, line := range gosource.Lines(text) {
		fmt.Fprintln(out, styleOf(line, pen)(line))
	}
}

// Render is like [Print], but wraps the lines to the terminal's width.
func Render(out io.Writer, text string, pen term.Pen) {
	width := widthOf(out)
	for _, line := range gosource.Lines(text) {
		style := styleOf(line, pen)
		for _, part := range wrapDiffLine(line, width) {
			fmt.Fprintln(out, style(part))
		}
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

// widthOf returns the width of out if it is a wide terminal, and otherwise the default width.
func widthOf(out io.Writer) int {
	if file, ok := out.(*os.File); ok {
		if width, _, err := xterm.GetSize(int(file.Fd())); err == nil {
			return max(width, term.Columns)
		}
	}
	return term.Columns
}

// diffLinePrefix matches a line's diff marker, indentation and comment marker.
var diffLinePrefix = regexp.MustCompile(`^[-+ ]? {0,40}(// {0,16}|-- )?`)

// wrapDiffLine splits a long line. Continuation lines repeat its prefix, and are indented further
// unless they are Go comments.
func wrapDiffLine(line string, width int) []string {
	line = strings.ReplaceAll(line, "\t", "    ")
	prefix := diffLinePrefix.FindString(line)
	if !strings.Contains(prefix, "//") {
		prefix += "    "
	}
	var parts []string
	for utf8.RuneCountInString(line) > width {
		runes := []rune(line)
		end := strings.LastIndex(string(runes[:width+1]), " ")
		if end <= len(prefix) { // a single long word
			end = len(string(runes[:width]))
		}
		parts = append(parts, line[:end])
		line = prefix + strings.TrimLeft(line[end:], " ")
	}
	return append(parts, line)
}
