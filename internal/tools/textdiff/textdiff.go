// Package textdiff formats the differences between two texts.
package textdiff

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff"
	"github.com/aymanbagabas/go-udiff/myers"

	"example.com/redislock/internal/tools/gosource"
)

// Side is one of the two texts being compared.
type Side struct{ Name, Text string }

var hunkHeader = regexp.MustCompile(`(?m)^@@ .* @@$`)

// Unified returns a diff in the format of "diff -up", or "" if the texts are equal.
func Unified(before, after Side) string {
	lines := gosource.Lines(before.Text)
	diff := compare(before, after, 3)
	hunks := diff.Hunks
	return hunkHeader.ReplaceAllStringFunc(diff.String(), func(header string) string {
		above := lines[:hunks[0].FromLine-1]
		hunks = hunks[1:]
		return header + lastDecl(above)
	})
}

// Compact returns the changed lines with one line of context and no headers.
func Compact(before, after string) string {
	diff := compare(Side{Text: before}, Side{Text: after}, 1)
	_, hunks, _ := strings.Cut(diff.String(), " @@\n")
	return hunkHeader.ReplaceAllString(hunks, " ...")
}

func compare(before, after Side, context int) udiff.UnifiedDiff {
	a, b := withFinalNewline(before.Text), withFinalNewline(after.Text)
	//lint:ignore SA1019 After 100 edits, udiff.Lines shows unchanged code as deleted and added.
	edits := myers.ComputeEdits(a, b)
	diff, err := udiff.ToUnifiedDiff(before.Name, after.Name, a, edits, context)
	if err != nil {
		panic(err) // The edits were computed from a, so they apply to it.
	}
	return diff
}

// withFinalNewline keeps "No newline at end of file" out of the diff of an excerpt.
func withFinalNewline(text string) string {
	if text == "" {
		return ""
	}
	return strings.TrimSuffix(text, "\n") + "\n"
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
