package copylock

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

// corePackages returns the subpackages of the copy's core, without the test suite.
func (f *fixture) corePackages() (names []string) {
	for _, file := range f.goFiles().Names() {
		if name, ok := strings.CutPrefix(path.Dir(file), repo.CoreDir+"/"); ok && name != "coretest" {
			names = append(names, name)
		}
	}
	return slices.Compact(names)
}

// Each lock replaces the previous one, so this also checks that no stale package remains.
func TestLiftCopiesOnlyTheImportedPartsOfTheCore(t *testing.T) {
	f := newRealFixture(t)
	for _, step := range []struct{ lock, packages string }{
		{"07", "quorum renewal slot"},
		{"06", "quorum renewal"},
		{"fair", "renewal slot"},
		{"05", "renewal"},
		{"04", "renewal"},
		{"03", ""},
	} {
		f.mustLift(Options{Lock: step.lock, Force: true})
		assert.Equal(t, step.packages, strings.Join(f.corePackages(), " "), step.lock)
		for name, text := range f.goFiles() {
			assert.NotContains(t, text, `"`+repo.ModulePath+"/", name)
		}
	}

	f.write("internal/mine.go", "package internal\n")
	f.mustCopy(Options{Force: true, KeyPrefix: new(defaultPrefix)})
	assert.NoDirExists(t, f.path(repo.CoreDir))
	assert.FileExists(t, f.path("internal/mine.go"))
}

func TestMovedCoreIsRefused(t *testing.T) {
	for _, dir := range []string{repo.CoreDir, repo.CoreDir + "/renewal"} {
		f := newRealFixture(t)
		f.mustLift(Options{Lock: "04"})
		f.remove(suiteDir)
		require.NoError(t, os.Rename(f.path(dir), f.path("../core")))
		require.NoError(t, os.Mkdir(f.path(dir), os.ModePerm))
		assert.Contains(t, f.refused("lift", update04), dir+" is no longer in DEST")

		f.remove(dir)
		require.NoError(t, os.Rename(f.path("../core"), f.path(dir)))
		f.assertUpToDate(update04)
	}
}

func TestCopiedCoreIsTheTestedCode(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{Lock: "07"})
	imports := regexp.MustCompile(`(?s)\nimport (\(.*?\n\)|".*?")\n`)
	compared := 0
	for name, text := range f.goFiles() {
		if !strings.HasPrefix(name, repo.CoreDir) {
			continue
		}
		_, text, _ = strings.Cut(text, "\n\n") // the origin
		original := repotest.ReadFile(t, f.repo.Path(name))
		assert.Equal(t, imports.ReplaceAllString(original, ""), imports.ReplaceAllString(text, ""))
		compared++
	}
	assert.Positive(t, compared)
}

func TestOwnFilesInTheCoreAreReportedIfTheyClash(t *testing.T) {
	for text, want := range map[string]string{
		"package mycore\n":                        "internal/lockcore/mine.go is in package mycore, not",
		"package lockcore\n\nfunc OpError() {}\n": "errors.go and internal/lockcore/mine.go both",
		"package lockcore\n\nfunc New() {}\n":     "",
	} {
		f := newRealFixture(t)
		f.write("internal/lockcore/mine.go", text)
		_, err := f.lift(Options{})
		if want == "" {
			assert.NoError(t, err)
			continue
		}
		require.Error(t, err)
		assert.Contains(t, strings.Join(strings.Fields(err.Error()), " "), want)
	}
}
