// Package doccheck checks the Markdown pages: links must resolve, the tests and commands that a
// page names must exist, commands must have no comments, and Go code must be generated from source
// instead of pasted.
//
// It has no heavy dependencies, so "make test" can run it first.
package doccheck

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// Check returns an error with one line for each problem in the named pages, or in all pages.
func Check(root string, names ...string) error {
	idx, err := newIndex(root)
	if err != nil {
		return err
	}
	pages, err := gosource.ReadPages(root, names...)
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range pages.Names() {
		for _, p := range idx.checkPage(name, pages[name]) {
			errs = append(errs, fmt.Errorf("%s:%d: %w", name, p.line, p.err))
		}
	}
	return errors.Join(errs...)
}

// Parts of a page that some checks skip.
var (
	codeBlock       = regexp.MustCompile("(?ms)^ *(````.*?^ *````|```.*?^ *```)$")
	inlineCode      = regexp.MustCompile("`[^`\n]+`")
	markdownExample = regexp.MustCompile("(?ms)^ *````.*?^ *````$")
	generatedBlock  = regexp.MustCompile(`(?ms)^<!-- gen:.*?^<!-- /gen -->$`)
	recordedOutput  = regexp.MustCompile(`(?ms)^<!-- gen:output .*?^<!-- /gen -->$`)
	notRunBlock     = regexp.MustCompile(
		"(?ms)^ *<!-- not run: \\S[^\n]* -->\n( *```.*?^ *```$|[^\n]*)")
)

// Parts of a page to check. Each pattern captures the text to check in its only group.
var (
	inlineLink    = regexp.MustCompile(`\]\(([^()\s]+)(?: "[^"]*")?\)`)
	referenceLink = regexp.MustCompile(`(?m)^\[[^\]^]+\]: (\S+)`)
	htmlLink      = regexp.MustCompile(`\b(?:href|src|srcset)="([^"\s]+)"`)
	goBlock       = regexp.MustCompile("(?m)^ *```(go)$")
	shellBlock    = regexp.MustCompile("(?ms)^ *```(?:console|sh|bash|shell)\n(.*?)^ *```$")
	inlineCommand = regexp.MustCompile("`((?:make|go test|go run) [^`\n]+)`")
	testName      = regexp.MustCompile(`\b((?:(?:Test|Benchmark)[A-Z]|Example[A-Z_]|[A-Z]\d\d?_)\w+)`)

	// anyInlineCommand also matches commands whose arguments checkCommand cannot check.
	anyInlineCommand = regexp.MustCompile("`((?:make|go|redis-cli|[A-Z_]+=[^ `\n]*) [^`\n]+)`")
)

var errPastedCode = errors.New("pasted Go code: generate it with <!-- gen:code PATH#name -->")

type problem struct {
	line int
	err  error
}

func (idx *index) checkPage(name, text string) []problem {
	prose := without(text, codeBlock, inlineCode)
	handwritten := without(text, generatedBlock, markdownExample)
	runnable := without(handwritten, notRunBlock)
	pasteable := without(text, recordedOutput, markdownExample)
	checkLink := func(target string) error { return idx.checkLink(name, target) }

	problems := slices.Concat(
		scan(prose, inlineLink, checkLink),
		scan(prose, referenceLink, checkLink),
		scan(prose, htmlLink, checkLink),
		scan(handwritten, goBlock, func(string) error { return errPastedCode }),
		scan(pasteable, shellBlock, checkNoComment),
		scan(without(pasteable, shellBlock), anyInlineCommand, checkNoComment),
		scan(runnable, shellBlock, idx.checkCommand),
		scan(without(runnable, shellBlock), inlineCommand, idx.checkCommand),
		// Commands are skipped here because a -run pattern need not be a full test name.
		scan(without(runnable, shellBlock, inlineCommand), testName, idx.checkTestName),
	)
	slices.SortStableFunc(problems, func(a, b problem) int { return a.line - b.line })
	return problems
}

// scan calls check for every line that pattern captures in text.
func scan(text string, pattern *regexp.Regexp, check func(string) error) []problem {
	var problems []problem
	for _, match := range pattern.FindAllStringSubmatchIndex(text, -1) {
		start, end := match[2], match[3]
		for i, line := range gosource.Lines(text[start:end]) {
			if err := check(line); err != nil {
				problems = append(problems, problem{line: gosource.LineAt(text, start) + i, err: err})
			}
		}
	}
	return problems
}

// without blanks out what the patterns match, and keeps line numbers intact.
func without(text string, patterns ...*regexp.Regexp) string {
	for _, pattern := range patterns {
		text = pattern.ReplaceAllStringFunc(text, func(match string) string {
			return strings.Repeat("\n", strings.Count(match, "\n")) + " "
		})
	}
	return text
}
