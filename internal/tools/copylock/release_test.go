package copylock

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

const miniatureChangelog = `# Changelog

## Release 2 (2027-02-02)

### Before you deploy

## Release 1 (2027-01-01)

## Older copies
`

// changeSource edits a file of the miniature repository.
func (f *fixture) changeSource(name, from, to string) {
	f.t.Helper()
	text := repotest.ReadFile(f.t, f.repo.Path(name))
	require.Contains(f.t, text, from)
	require.NoError(f.t, gosource.Files{name: strings.Replace(text, from, to, 1)}.Write(f.repo.Root))
}

func (f *fixture) addSection(title string) {
	f.changeSource("CHANGELOG.md", "## ", "## "+title+"\n\n## ")
}

// preview returns what make lift prints without FORCE=1.
func (f *fixture) preview(opts Options) string {
	f.t.Helper()
	before := f.moduleFiles()
	out, err := f.lift(opts)
	require.Error(f.t, err, out)
	assert.Equal(f.t, before, f.moduleFiles())
	return err.Error()
}

// git runs a command in the miniature repository.
func (f *fixture) git(command string) string {
	f.t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		f.t.Skip("git is not installed")
	}
	const config = "-c user.name=x -c user.email=x@example.com -c commit.gpgsign=false "
	output, status, err := f.repo.Exec(os.Environ(), "git", strings.Fields(config+command)...)
	require.NoError(f.t, err)
	require.Zero(f.t, status, output)
	return strings.TrimSpace(output)
}

func (f *fixture) commitSource() {
	f.git("init")
	f.git("add .")
	f.git("commit -m x")
}

// asRelease1 rewrites the copy as release 1 wrote it: with the commit in each file, and without
// the release in the manifest.
func (f *fixture) asRelease1(commit string) {
	checksums, _ := parseManifest(f.read(manifestFile))
	for name := range checksums {
		f.write(name, strings.Replace(f.read(name), ". See redislock.sum and LICENSE",
			"/03-three/production, commit "+commit+". See LICENSE", 1))
		checksums[name] = checksum(f.read(name))
	}
	f.write(manifestFile, "# lock: 03-three/production\n# key prefix: \"lock:\"\n"+checksums.String())
}

func TestChangelogHasNumberedReleasesNewestFirst(t *testing.T) {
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
	}
}

func TestChangelogWithoutAReleaseIsAnError(t *testing.T) {
	f := newFixture(t)
	f.changeSource("CHANGELOG.md", miniatureChangelog, "# Changelog\n")
	_, err := f.lift(Options{})
	assert.ErrorContains(t, err, "CHANGELOG.md has no heading such as")
	assert.NoDirExists(t, f.dest)
}

func TestCopyRecordsItsOrigin(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{})
	assert.Contains(t, f.read(manifestFile), "# release: 2\n# commit: unknown\n", "as from a zip")

	f.commitSource()
	head := f.git("rev-parse --short HEAD")
	f.mustLift(Options{Package: "a", Force: true})
	assert.Contains(t, f.read(manifestFile), "# commit: "+head+"\n")

	f.changeSource("LICENSE", "MIT", "BSD")
	f.mustLift(Options{Force: true})
	assert.Contains(t, f.read(manifestFile), "# commit: "+head+" with changes\n")
}

func TestZipInsideAnotherRepositoryHasNoCommit(t *testing.T) {
	f := newFixture(t)
	f.commitSource()
	f.repo.Root = f.repo.Path("03-three")
	assert.Equal(t, "unknown", commit(f.repo))
}

func TestPreviewNamesTheNewerSections(t *testing.T) {
	sections := []string{"Unreleased", "Release 3 (", "Release 2 (", "Release 1 (", "Older copies"}
	for name, tc := range map[string]struct {
		age   func(*fixture)
		has   string
		newer int
	}{
		"release 2":          {func(*fixture) {}, "has release 2 ", 2},
		"release 1, a clone": {func(f *fixture) { f.asRelease1("46834770") }, "has release 1 ", 3},
		"release 1, a zip":   {func(f *fixture) { f.asRelease1("unknown") }, "has release 1 ", 3},
		"older":              {(*fixture).forgetRecord, "records no release", 5},
		"no manifest":        {(*fixture).removeManifest, "records no release", 5},
		"merge conflict": {
			func(f *fixture) { f.edit(manifestFile, "# release", "<<<<<<< HEAD\n# release") },
			"records no release", 5,
		},
		"two releases": {
			func(f *fixture) { f.edit(manifestFile, "# release", "# release: 1\n# release") },
			"records no release", 5,
		},
	} {
		f := newFixture(t)
		f.mustLift(Options{})
		tc.age(f)
		f.addSection("Release 3 (2027-03-03)")
		f.addSection("Unreleased")
		for _, out := range []string{f.preview(Options{}), f.mustLift(Options{Force: true})} {
			assert.Contains(t, out, tc.has, name)
			assert.Contains(t, out, "  CHANGELOG.md:5   Release 3 (2027-03-03)\n", name)
			for i, title := range sections {
				assert.Equal(t, i < tc.newer, strings.Contains(out, title), "%s: %s", name, title)
			}
		}
		assert.Contains(t, f.read(manifestFile), "# release: 3\n", name)
	}
}

func TestPreviewListsWhatWouldChange(t *testing.T) {
	f := newFixture(t)
	source := f.repo.Path("03-three/production")
	require.NoError(t, gosource.Files{"old.go": "package three\n"}.Write(source))
	f.mustLift(Options{With: "monitor"})
	f.edit("monitor/alerts.yml", "example.com", "wiki.shop")
	f.edit("lock.go", "a lock", "our lock")
	f.edit(goModFile, "v9.24.1", "v9.22.0")
	f.changeSource("03-three/production/lock.go", "a lock", "a better lock")
	f.changeSource("docs/migrating.md", "[a]", "[b]")
	require.NoError(t, os.Rename(source+"/old.go", source+"/new.go"))

	const files = `
New files:
  new.go

Changed files:
  lock.go, redislock.sum
  monitor/: migrating.md

Removed files:
  old.go

Your edits stay in these files, because the originals have not changed:
  monitor/: alerts.yml

You may have written or edited these files, so they go to _lift-backup/1:
  lock.go

Changes to your go.mod:
  upgraded github.com/redis/go-redis/v9 v9.22.0 => v9.24.1
`
	preview := f.preview(Options{})
	assert.Contains(t, preview, files)
	assert.Empty(t, term.TooWide(strings.ReplaceAll(preview, f.dest, "")))
	assert.Contains(t, f.mustLift(Options{Force: true}), files)
}

func TestCopyOfANewerReleaseIsNotDowngraded(t *testing.T) {
	f := newFixture(t)
	f.mustLift(Options{})
	f.edit(manifestFile, "# release: 2", "# release: 3")
	assert.Contains(t, f.preview(Options{Force: true}), "the copy has release 3")
}

func TestUpToDateCopyIsLeftAlone(t *testing.T) {
	f := newFixture(t)
	f.commitSource()
	f.mustLift(Options{With: "monitor"})
	f.changeSource("CHANGELOG.md", "Before", "before")
	f.commitSource()
	f.edit("monitor/alerts.yml", "example.com", "wiki.shop")
	for _, name := range []string{"lock.go", manifestFile} { // as git checks out on Windows
		f.write(name, strings.ReplaceAll(f.read(name), "\n", "\r\n"))
	}
	before := f.moduleFiles()
	for _, force := range []bool{false, true} {
		out := f.mustLift(Options{With: "monitor", Force: force})
		assert.Contains(t, out, "is up to date")
		assert.Contains(t, out, "alerts.yml")
		assert.Equal(t, before, f.moduleFiles())
	}
}

func TestUpdateRewritesOnlyWhatHasChanged(t *testing.T) {
	f := newFixture(t)
	f.commitSource()
	f.mustLift(Options{With: "monitor"})
	before := f.moduleFiles()
	f.addSection("Release 3 (2027-03-03)")
	f.changeSource("03-three/production/lock.go", "a lock", "a better lock")
	f.commitSource()
	f.mustLift(Options{With: "monitor", Force: true})

	var changed []string
	for name, sum := range f.moduleFiles() {
		if before[name] != sum {
			changed = append(changed, strings.TrimPrefix(name, "internal/lock/"))
		}
	}
	assert.ElementsMatch(t, []string{"lock.go", manifestFile}, changed)
}
