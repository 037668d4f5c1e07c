package copylock

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aymanbagabas/go-udiff"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/testenv"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

// release makes copies with the real tool of a commit.
type release struct {
	commit string
	number int
	source *repo.Repo
}

// TestUpdateOfReleasedCopies updates real copies to the current code.
func TestUpdateOfReleasedCopies(t *testing.T) {
	testenv.SkipUnlessLong(t)
	current, realTool := repotest.Real(t), runTool
	for number, commit := range releaseCommits {
		t.Run(commit, func(t *testing.T) {
			if sharedCommit(current, commit) == "" {
				require.NotEqual(t, "1", os.Getenv("REDISLOCK_REQUIRE_HISTORY"), "no git history")
				t.Skip("the release is not in the git history")
			}
			f := newFixture(t)
			f.repo = current
			r := release{commit, number, f.inZip(commit).repo}
			// In one directory, the tool is compiled only once.
			replaceTool(t, func(source *repo.Repo, target string, opts Options) error {
				require.Equal(t, repotest.ReadFile(t, r.source.Path(changelogFile)),
					repotest.ReadFile(t, source.Path(changelogFile)), "another commit was chosen")
				return realTool(r.source, target, opts)
			})
			t.Run("unedited", r.testUneditedEqualsAFreshCopy)
			t.Run("headers", r.testHeadersStay)
			t.Run("origin lines", r.testOriginLinesCanBeDeleted)
			t.Run("edits", r.testEditsStay)
			t.Run("download", r.testDownloadIsRecognizedByItsChecksums)
			t.Run("random lines", r.testRandomLinesStayExactlyOnce)
			t.Run("edits beside changes", r.testEditsBesideChangesMergeAsInGit)
			t.Run("broken off", r.testBrokenOffBeforeTheManifest)
		})
	}
}

var shop04 = Options{Lock: "04", Package: "lock", KeyPrefix: new("shop:")}

// download returns a copy of the release that does not know its commit, as if git was missing.
func (r release) download(t *testing.T, target, with string) *fixture {
	f := newFixture(t)
	f.repo = repotest.Real(t)
	opts := shop04
	opts.Dest, opts.With = f.dest, with
	require.NoError(t, runTool(r.source, target, opts))
	knownCommit := regexp.MustCompile(`\w+` + fromArchive)
	f.write(manifestFile, knownCommit.ReplaceAllString(f.read(manifestFile), unknownCommit))
	return f
}

// copy returns a copy that was made in a clone, which differs only in naming its commit.
func (r release) copy(t *testing.T, target, with string) *fixture {
	f := r.download(t, target, with)
	sums := strings.Replace(f.read(manifestFile), "commit: unknown", "commit: "+r.commit, 1)
	for name, text := range f.copiedFiles() {
		f.write(name, strings.Replace(text, "commit unknown.", "commit "+r.commit+".", 1))
		sums = strings.Replace(sums, checksum(text), checksum(f.read(name)), 1)
	}
	f.write(manifestFile, sums)
	return f
}

func (f *fixture) copiedFiles() gosource.Files {
	m, err := parseManifest(f.read(manifestFile))
	require.NoError(f.t, err)
	files, err := readExisting(f.dest, m.names()...)
	require.NoError(f.t, err)
	return files
}

func (f *fixture) assertHasLatestRelease() {
	f.t.Helper()
	latest, _, err := readChangelog(f.repo, 0)
	require.NoError(f.t, err)
	assert.Contains(f.t, f.read(manifestFile), fmt.Sprintf("# release: %d\n", latest))
}

var update04 = Options{Lock: "04", Force: true}

var kindsOfCopy = []struct{ target, with string }{{"copy", ""}, {"lift", ""}, {"lift", "monitor"}}

func (r release) testUneditedEqualsAFreshCopy(t *testing.T) {
	for _, kind := range kindsOfCopy {
		f, run := r.copy(t, kind.target, kind.with), commands[kind.target]
		_, err := run(f, update04)
		require.NoError(t, err)
		assert.Contains(t, f.read(manifestFile), `"shop:"`)

		updated, opts := f.moduleFiles(), shop04
		f.remove(".")
		opts.With = kind.with
		_, err = run(f, opts)
		require.NoError(t, err)
		fresh := f.moduleFiles()
		delete(fresh, "internal/lock/"+manifestFile) // An unchanged copy keeps its commit.
		assert.Subset(t, updated, fresh)
		assert.Len(t, updated, len(fresh)+1)
	}
}

func (r release) testHeadersStay(t *testing.T) {
	const header = "// Copyright Shop Ltd.\n"
	for _, kind := range kindsOfCopy {
		f, run := r.copy(t, kind.target, kind.with), commands[kind.target]
		before := f.goFiles()
		for name, text := range before {
			f.write(name, header+text)
		}
		out, err := run(f, update04) // It fails if a file has no successor.
		assert.NotContains(t, fmt.Sprint(out, err), conflictAdvice)
		assert.NotContains(t, fmt.Sprint(out, err), "WARNING")
		assert.Contains(t, f.read("lock.go"), header+"// "+origin)
		for name := range before {
			assert.True(t, strings.HasPrefix(f.read(name), header), name)
		}
		for name := range before {
			if strings.Contains(f.read(manifestFile), checksum("")+"  "+name) {
				f.remove(name)
			}
		}
		out, err = run(f, Options{Lock: "04"})
		require.NoError(t, err)
		assert.Contains(t, out, "is up to date")
	}
}

func (r release) testOriginLinesCanBeDeleted(t *testing.T) {
	f := r.copy(t, "copy", "")
	for name, text := range f.goFiles() {
		f.write(name, originLine.ReplaceAllString(text, "Ours."))
	}
	f.mustCopy(update04)
	assert.True(t, strings.HasPrefix(f.read("lock.go"), "// Ours.\n"))
}

func (r release) testEditsStay(t *testing.T) {
	f := r.copy(t, "copy", "")
	edits := map[string]string{
		"\tkey, token :=":        "\tlog.Print(name)\n\tattempts.Inc()\n\tkey, token :=",
		"500 * time.Millisecond": "50 * time.Millisecond",
		"has been cancelled":     "has been canceled",
		"\nfunc Release(ctx con": "\nfunc Release(\n\tctx con",
	}
	for from, to := range edits {
		f.edit("lock.go", from, to)
	}
	f.remove("lease_test.go")
	_, _ = f.copy(update04) // An edit may be in a conflict.
	f.assertHasLatestRelease()
	for _, edit := range edits {
		assert.Contains(t, f.read("lock.go"), edit)
	}
	assert.NoFileExists(t, f.path("lease_test.go"))

	const hook = "\tclient.AddHook(namespace(\"eu:\"))\n"
	f = r.copy(t, "lift", "")
	before, after, found := strings.Cut(f.read("internal/lockcore/server.go"), "\nfunc NewServer(")
	require.True(t, found)
	after = strings.Replace(after, "{\n", "{\n"+hook, 1)
	f.write("internal/lockcore/server.go", before+"\nfunc NewServer("+after)
	out, err := f.lift(update04)
	assert.Contains(t, f.read("internal/lockcore/server.go"), hook)
	assert.Contains(t, fmt.Sprint(out, err), editedCodeReminder)
}

func (r release) testDownloadIsRecognizedByItsChecksums(t *testing.T) {
	f := r.download(t, "lift", "monitor")
	f.write("lock.go", f.read("lock.go")+"\n// Mine.\n")
	fromEditedDownload := f.clone()
	f.mustLift(update04)
	assert.Contains(t, f.read("lock.go"), "// Mine.")
	f.assertUpToDate(update04)

	f = fromEditedDownload
	copied := f.read(coreOptions)
	f.write(coreOptions, copied+"\n// Mine.\n")
	f.edit(manifestFile, checksum(copied), checksum(f.read(coreOptions)))
	assert.Regexp(t, startsAgain, f.refused("lift", update04))
}

func (r release) testRandomLinesStayExactlyOnce(t *testing.T) {
	random := rand.New(rand.NewPCG(1, uint64(r.number)))
	for _, kind := range kindsOfCopy {
		f, run := r.copy(t, kind.target, kind.with), commands[kind.target]
		marks := map[string]string{}
		for _, name := range f.copiedFiles().Names() {
			lines := gosource.Lines(f.read(name))
			for range 1 + len(lines)/40 {
				mark := fmt.Sprintf("// mark %d.", len(marks))
				marks[mark] = name
				lines = slices.Insert(lines, random.IntN(len(lines)+1), mark)
			}
			f.write(name, strings.Join(lines, "\n")+"\n")
		}
		_, _ = run(f, update04) // It fails if there are conflicts.
		f.assertHasLatestRelease()
		for mark, name := range marks {
			assert.Equal(t, 1, strings.Count(f.read(name), mark), "%s in %s", mark, name)
		}

		updated := f.moduleFiles()
		_, _ = run(f, update04) // It fails while there are conflicts.
		assert.Equal(t, updated, f.moduleFiles())
	}
}

// Each round edits a line beside a change, such as a deletion, in every file that has one.
func (r release) testEditsBesideChangesMergeAsInGit(t *testing.T) {
	old := r.copy(t, "lift", "monitor")
	fresh := old.clone()
	fresh.mustLift(update04)
	original, update := old.copiedFiles(), fresh.copiedFiles()
	random := rand.New(rand.NewPCG(2, uint64(r.number)))
	for range 12 {
		f, yours := old.clone(), gosource.Files{}
		for _, name := range original.Names() {
			text := withNewOrigin(original[name])
			changes := udiff.Lines(text, update[name])
			if len(changes) == 0 || update[name] == "" {
				continue
			}
			change, lines := changes[random.IntN(len(changes))], gosource.Lines(text)
			edge := []int{change.Start, change.End}[random.IntN(2)]
			near := gosource.LineAt(text, edge) - 3 + random.IntN(4)
			lines[min(max(near, 0), len(lines)-1)] += " // Mine."
			yours[name] = strings.Join(lines, "\n") + "\n"
		}
		if len(yours) == 0 {
			t.Skip("the lock has not changed since this release")
		}
		require.NoError(t, yours.Write(f.dest))
		_, _ = f.lift(update04) // It fails if there are conflicts.
		for name, want := range gitsMerge(t, yours, original, update) {
			require.Equal(t, want, f.read(name), name)
		}
	}
}

// By then, no origin line of release 1 is left to name its commit.
func (r release) testBrokenOffBeforeTheManifest(t *testing.T) {
	f := r.copy(t, "lift", "")
	for name, text := range f.goFiles() {
		if path.Dir(name) == "." {
			f.write(name, text+"\n// Mine.\n")
		}
	}
	whole := f.clone()
	whole.mustLift(update04)

	f.breakOffBeforeTheManifest("04-watchdog/production", update04)
	f.mustLift(update04)
	assert.Equal(t, whole.moduleFiles(), f.moduleFiles())
}
