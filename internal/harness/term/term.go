// Package term wraps and colours text for a terminal.
package term

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"unicode/utf8"

	xterm "golang.org/x/term"
)

// Columns is the width of a default terminal, and the limit for all output that people read.
const Columns = 80

// Wrap breaks text into indented lines of at most Columns. It never splits a word, which may be a
// path that the reader wants to copy.
func Wrap(text, indent string) string {
	var out strings.Builder
	line := ""
	for word := range strings.FieldsSeq(text) {
		switch {
		case line == "":
			line = word
		case utf8.RuneCountInString(indent+line+" "+word) <= Columns:
			line += " " + word
		default:
			out.WriteString(indent + line + "\n")
			line = word
		}
	}
	out.WriteString(indent + line + "\n")
	return out.String()
}

// TooWide returns the first line of text that is wider than Columns, or "".
func TooWide(text string) string {
	for line := range strings.SplitSeq(Plain(text), "\n") {
		if utf8.RuneCountInString(line) > Columns {
			return line
		}
	}
	return ""
}

// IsTerminal reports whether f is a terminal.
func IsTerminal(f *os.File) bool { return xterm.IsTerminal(int(f.Fd())) }

// Progress shows a status line on standard error, if that is a terminal, until erase is called.
func Progress(status string) (erase func()) {
	if !IsTerminal(os.Stderr) {
		return func() {}
	}
	fmt.Fprint(os.Stderr, status)
	return func() { fmt.Fprint(os.Stderr, "\r\x1b[K") }
}

// Pen styles text with ANSI escape codes, or leaves it unchanged.
type Pen bool

const (
	NoColour Pen = false
	Colour   Pen = true
)

// Stdout is the pen for standard output.
var Stdout = PenFor(os.Stdout)

// PenFor returns Colour if f is a terminal and NO_COLOR is not set. A parent process that relays
// the output to a terminal can force colour with REDISLOCK_COLOUR=1.
func PenFor(f *os.File) Pen {
	if os.Getenv("REDISLOCK_COLOUR") == "1" {
		return Colour
	}
	return Pen(IsTerminal(f) && os.Getenv("NO_COLOR") == "")
}

func (p Pen) Red(text string) string   { return p.style("31;1", text) }
func (p Pen) Green(text string) string { return p.style("32;1", text) }
func (p Pen) Cyan(text string) string  { return p.style("36", text) }
func (p Pen) Bold(text string) string  { return p.style("1", text) }

// style encloses text in escape codes, except for a final newline.
func (p Pen) style(code, text string) string {
	if !p {
		return text
	}
	body := strings.TrimSuffix(text, "\n")
	return "\x1b[" + code + "m" + body + "\x1b[0m" + text[len(body):]
}

var escapeCode = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// Plain removes a Pen's styles from text.
func Plain(text string) string { return escapeCode.ReplaceAllString(text, "") }
