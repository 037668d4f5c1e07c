package docgen

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"example.com/redislock/internal/tools/copylock"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/textdiff"
)

// size says how many lines the chapter's lock has, and how many of them make diff shows as added.
func (g *generator) size(p page, _ []string) (string, error) {
	ch, err := g.repo.ChapterOf(p.name)
	if err != nil {
		return "", err
	}
	code, err := g.repo.Lesson(ch.Dir)
	if err != nil {
		return "", err
	}
	var links []string
	lines := 0
	for _, name := range code.Names() {
		links = append(links, fmt.Sprintf("[`%s`](%[1]s)", name))
		lines += len(gosource.Lines(code[name]))
	}
	text := fmt.Sprintf("The lock is %d lines, in %s.", lines, strings.Join(links, " and "))

	derivation, ok := repo.DerivationOf(ch.Dir)
	if !ok {
		return text + "\n", nil
	}
	base, err := g.repo.Lesson(derivation.Base)
	if err != nil {
		return "", err
	}
	baseNumber, _, _ := strings.Cut(derivation.Base, "-")
	return fmt.Sprintf("%s `make diff CH=%s` shows the %d that differ from chapter %s.\n",
		text, ch.Number, addedLines(base, code), baseNumber), nil
}

func addedLines(before, after gosource.Files) int {
	added := 0
	for name, text := range after {
		diff := textdiff.Unified(textdiff.Side{Text: before[name]}, textdiff.Side{Text: text})
		added += strings.Count(diff, "\n+") - strings.Count(diff, "\n+++ ")
	}
	return added
}

// copySizes compares the kinds of copy of one chapter's lock.
func (g *generator) copySizes(_ page, args []string) (string, error) {
	lock := args[0]
	ch, err := g.repo.Chapter(lock)
	if err != nil {
		return "", err
	}
	small, smallErr := copylock.SizeOf(g.repo, ch.Dir, "")
	production, productionErr := copylock.SizeOf(g.repo, ch.CodeDir, "")
	monitored, monitoredErr := copylock.SizeOf(g.repo, ch.CodeDir, "monitor")
	if err := cmp.Or(smallErr, productionErr, monitoredErr); err != nil {
		return "", err
	}
	return "| A copy of lock " + lock + " | Files | Lines of code | With tests and pages |\n" +
		"| --- | ---: | ---: | ---: |\n" +
		sizeRow("`lock.go`", small) +
		sizeRow("The production lock", production) +
		sizeRow("The production lock and the monitor", monitored), nil
}

func sizeRow(kind string, size copylock.Size) string {
	return fmt.Sprintf("| %s | %d | %s | %s |\n",
		kind, size.Files, roughly(size.CodeLines), roughly(size.Lines))
}

// roughly keeps two digits, so that a small change to a lock leaves the page as it is.
func roughly(n int) string {
	unit := 1
	for n/unit >= 100 {
		unit *= 10
	}
	n = (n + unit/2) / unit * unit
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%d,%03d", n/1000, n%1000)
}
