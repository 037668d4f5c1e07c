// Package textdiff formats the differences between two texts.
package textdiff

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/pmezard/go-difflib/difflib"

	"example.com/redislock/internal/tools/gosource"
)

// Side is one of the two texts being compared.
type Side struct{ Name, Text string }

// Unified returns a diff in the format of "diff -up", or "" if the texts are equal.
func Unified(before, after Side) string {
	a, b := gosource.Lines(before.Text), gosource.Lines(after.Text)
	var out strings.Builder
	for i, hunk := range hunks(a, b, 3) {
		if i == 0 {
			fmt.Fprintf(&out, "--- %s\n+++ %s\n", before.Name, after.Name)
		}
		first, last := hunk[0], hunk[len(hunk)-1]
		fmt.Fprintf(&out, "@@ -%s +%s @@%s\n",
			lineRange(first.I1, last.I2), lineRange(first.J1, last.J2), lastDecl(a[:first.I1]))
		out.WriteString(formatHunk(hunk, a, b))
	}
	return out.String()
}

// Compact returns the changed lines with one line of context and no headers.
func Compact(before, after string) string {
	a, b := gosource.Lines(before), gosource.Lines(after)
	var formatted []string
	for _, hunk := range hunks(a, b, 1) {
		formatted = append(formatted, formatHunk(hunk, a, b))
	}
	return strings.Join(formatted, " ...\n")
}

func hunks(a, b []string, context int) [][]difflib.OpCode {
	const autoJunk = false // it would ignore frequent lines such as "}"
	return difflib.NewMatcherWithJunk(a, b, autoJunk, nil).GetGroupedOpCodes(context)
}

func formatHunk(hunk []difflib.OpCode, a, b []string) string {
	var out strings.Builder
	write := func(prefix string, lines []string) {
		for _, line := range lines {
			out.WriteString(prefix + line + "\n")
		}
	}
	for _, op := range hunk {
		if op.Tag == 'e' { // equal
			write(" ", a[op.I1:op.I2])
			continue
		}
		write("-", a[op.I1:op.I2])
		write("+", b[op.J1:op.J2])
	}
	return out.String()
}

// lineRange formats the lines [start, end). An empty range is named after the preceding line.
func lineRange(start, end int) string {
	switch n := end - start; n {
	case 0:
		return fmt.Sprintf("%d,0", start)
	case 1:
		return fmt.Sprint(end)
	default:
		return fmt.Sprintf("%d,%d", start+1, n)
	}
}

var declaration = regexp.MustCompile(`^(func|type|const|var) \S`)

// lastDecl returns the start of the last Go declaration in lines, to label the following hunk.
func lastDecl(lines []string) string {
	for _, line := range slices.Backward(lines) {
		if declaration.MatchString(line) {
			return fmt.Sprintf(" %.55s", strings.TrimSuffix(line, " {"))
		}
	}
	return ""
}
