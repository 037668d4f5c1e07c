package copylock

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// changelogFile defines the releases, so that a download without git history knows its own.
const changelogFile = "CHANGELOG.md"

// changelog lists the sections of changelogFile, newest first.
type changelog []section

type section struct {
	title   string
	line    int
	release int // 0 for "Unreleased" and "Older copies"
}

var sectionHeading = regexp.MustCompile(`^##\s+((?:Release\s+(\d+))?.*)`)

func readChangelog(r *repo.Repo) (changelog, error) {
	text, err := gosource.ReadText(r.Path(changelogFile))
	if err != nil {
		return nil, err
	}
	var sections changelog
	for i, line := range gosource.Lines(text) {
		if match := sectionHeading.FindStringSubmatch(strings.TrimSpace(line)); match != nil {
			release, _ := strconv.Atoi(match[2])
			sections = append(sections, section{title: match[1], line: i + 1, release: release})
		}
	}
	if sections.latest() == 0 {
		return nil, fmt.Errorf(`%s has no heading such as "## Release 1 (2027-01-05)"`, changelogFile)
	}
	return sections, nil
}

func (c changelog) latest() (release int) {
	for _, s := range c {
		release = max(release, s.release)
	}
	return release
}

// since returns the sections above that of a copy's release, or all if that is unknown.
func (c changelog) since(copied *record) changelog {
	for i, s := range c {
		if copied != nil && s.release == copied.release {
			return c[:i]
		}
	}
	return c
}

// commit returns the repository's current commit, and notes whether any file differs from it.
func commit(r *repo.Repo) string {
	if !exists(r.Path(".git")) {
		return "unknown" // A downloaded archive may lie inside another repository.
	}
	head, status, err := r.Exec(os.Environ(),
		"git", "describe", "--always", "--exclude=*", "--dirty= with changes")
	if err != nil || status != 0 {
		return "unknown"
	}
	return strings.TrimSpace(head)
}
