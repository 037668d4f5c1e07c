package copylock

import (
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
	for _, dir := range dirsOf(f.goFiles().Names()) {
		if name, ok := strings.CutPrefix(dir, repo.CoreDir+"/"); ok && name != "coretest" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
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
	f.mustCopy(keepKeys)
	assert.NoDirExists(t, f.path(repo.CoreDir))
	assert.FileExists(t, f.path("internal/mine.go"))
}

func TestCopiedCoreIsTheTestedCode(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{Lock: "07"})
	imports := regexp.MustCompile(`(?s)\nimport (\(.*?\n\)|".*?")\n`)
	compared := 0
	for name, text := range f.goFiles() {
		if !inCore(name) {
			continue
		}
		_, text, _ = strings.Cut(text, "\n\n") // the origin
		original := repotest.ReadFile(t, f.repo.Path(name))
		assert.Equal(t, imports.ReplaceAllString(original, ""), imports.ReplaceAllString(text, ""))
		compared++
	}
	assert.Positive(t, compared)
}

// These are the parts of a copy of release 23bf499e that decide its keys.
const (
	corelessOptions = `package lock

// The default is "lock:".
func defaultOptions() options {
	return options{
		keyPrefix:  "lock:",
	}
}
`
	corelessLocker = `package lock

func (l *Locker) TryLock() {}

func (l *Locker) redisKey(name string) string {
	return l.opts.keyPrefix + name
}
`
)

func newCorelessCopy(t *testing.T, locker string) *fixture {
	f := newRealFixture(t)
	checksums := manifest{}
	for name, text := range map[string]string{
		"options.go": corelessOptions, "locker.go": locker, "retry.go": "package lock\n",
	} {
		f.write(name, text)
		checksums[name] = checksum(text)
	}
	f.write(manifestFile, checksums.String())
	return f
}

func TestUpdateOfACopyWithoutTheCore(t *testing.T) {
	f := newCorelessCopy(t, corelessLocker)
	out := f.mustLift(Options{Force: true})
	f.assertPrefix("lock:", out)
	assert.NotContains(t, out, "WARNING")
	assert.NoFileExists(t, f.path("retry.go"))
	assert.NoDirExists(t, f.path(backupRoot))

	f = newCorelessCopy(t, strings.Replace(corelessLocker, "+ name", `+ name + ":v2"`, 1))
	f.assertNeedsPrefix("lift", Options{Force: true}, "lock:")
}

// The edited file also differs from its successor, so only its checksum can vouch for the rest.
func TestEditedPrefixIsKeptInAFileThatHasChangedSince(t *testing.T) {
	inCode := strings.Replace(corelessOptions, `"lock:",`, `"shop:",`, 1)
	inCommentToo := strings.ReplaceAll(corelessOptions, `"lock:"`, `"shop:"`)
	for _, edited := range []string{inCode, inCommentToo} {
		f := newCorelessCopy(t, corelessLocker)
		f.write("options.go", edited)
		out := f.mustLift(Options{Force: true})
		f.assertPrefix("shop:", out)
		assert.NotContains(t, out, "WARNING")
		require.Equal(t, edited, f.read("_lift-backup/1/options.go"))
	}
}

func TestOwnFilesInTheCoreAreReportedIfTheyConflict(t *testing.T) {
	for text, want := range map[string]string{
		"package mycore\n":                        "internal/lockcore/mine.go is in package mycore, not",
		"package lockcore\n\nfunc OpError() {}\n": "internal/lockcore/errors.go both declare",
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

func TestAnotherEditedDefaultNeedsNoPrefix(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{KeyPrefix: new("shop:")})
	f.edit(coreOptions, "5 * time.Second", "9 * time.Second")
	f.outdate(coreOptions)
	out := f.mustLift(Options{Force: true})
	f.assertPrefix("shop:", out)
	assert.NotContains(t, out, "WARNING")
	assert.FileExists(t, f.path("_lift-backup/1/"+coreOptions))
}
