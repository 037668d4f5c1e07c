package copylock

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

func TestReleasesAreNumberedNewestFirstAndListed(t *testing.T) {
	text := repotest.ReadFile(t, repotest.Real(t).Path("CHANGELOG.md"))
	var titles []string
	for _, line := range gosource.Lines(text) {
		if title, ok := strings.CutPrefix(line, "## "); ok && title != "Unreleased" {
			titles = append(titles, title)
		}
	}
	releases := titles[:len(titles)-1] // The last section is for older copies.
	for i, title := range releases {
		assert.Regexp(t, fmt.Sprintf(`^Release %d \(\d{4}-\d\d-\d\d\)$`, len(releases)-i), title)
		// A release cannot list its own commit, so the top section need not be listed yet.
		if i > 0 || strings.Contains(text, "\n## Unreleased") {
			assert.Contains(t, releaseCommits, len(releases)-i, "add its commit in ancestor.go")
		}
	}
}

func TestChangelogWithoutAReleaseIsAnError(t *testing.T) {
	f := newFixture(t)
	f.changeSource("CHANGELOG.md", miniatureChangelog, "# Changelog\n")
	_, err := f.lift(Options{})
	assert.ErrorContains(t, err, "CHANGELOG.md has no heading such as")
	assert.NoDirExists(t, f.dest)
}

func TestCopyOfANewerReleaseIsNotDowngraded(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{})
	f.edit(manifestFile, "# release: 2", "# release: 3")
	assert.Contains(t, f.refused("lift", force), "the copy has release 3")
}

func TestUpdateNamesTheNewerSections(t *testing.T) {
	sections := []string{"Unreleased", "Release 3 (", "Release 2 (", "Release 1 (", "Older copies"}
	for release, newer := range map[string]int{"# release: 2\n": 2, "": 3} {
		f := newFixture(t)
		assert.NotContains(t, f.mustLift(Options{}), "CHANGELOG.md")
		f.edit(manifestFile, "# release: 2\n", release)
		f.addSection("Release 3 (2027-03-03)")
		f.addSection("Unreleased")
		for _, out := range []string{f.refused("lift", Options{}), f.mustLift(force)} {
			assert.Contains(t, out, "  CHANGELOG.md:5   Release 3 (2027-03-03)\n")
			for i, title := range sections {
				assert.Equal(t, i < newer, strings.Contains(out, title), "%q: %s", release, title)
			}
		}
		assert.Contains(t, f.read(manifestFile), "# release: 3\n")
	}
}
