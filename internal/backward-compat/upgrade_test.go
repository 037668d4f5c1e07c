package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/testenv"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// beforeProduction is the last release in which a chapter's own package was the production lock.
const beforeProduction = "d3b731e"

// withProduction is the first release in which a chapter has both lock.go and production.
const withProduction = "c1459f7"

// withLease is the first release in which lock.go has a Lease.
const withLease = "4238838"

// withSplitVote is the first release in which production locks 06 and 07 have splitvote.go.
const withSplitVote = "870a3f2"

// withCopy is the first release that has make copy.
const withCopy = "77657d3"

// corrected matches beforeProduction's tests that expect a wrong result: success from a resent
// release that no longer finds its token.
const corrected = "^(TestUnlockSurvivesLostReply|TestReentryReleaseIsIdempotent)$"

// smallFences matches beforeProduction's tests that expect lock 07's fences to start at 1.
const smallFences = "^TestFence|^TestTryLockSurvivesLostReply$"

// The released tests are external tests that import example.com/redislock/NN-chapter. In the
// workspace that is the current code, so they run against it as they are, beside their testdata.
func TestReleasedTestsPass(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	root := rootWithHistory(t)
	work, err := newWorkspace(root, t.TempDir())
	require.NoError(t, err)

	commits := []string{beforeProduction, withProduction, withLease, withSplitVote, withCopy}
	for _, commit := range commits {
		release := filepath.Join(work.released, commit)
		packages, err := fs.Glob(os.DirFS(release), "0*")
		require.NoError(t, err)
		require.Len(t, packages, 7)
		for _, dir := range packages {
			t.Run(commit+"/"+dir, func(t *testing.T) {
				files := []string{"lock_test.go", "bug_test.go", "example_test.go"}
				if exists(filepath.Join(release, dir, "lease_test.go")) {
					files = append(files, "lease_test.go")
				}
				goTest(t, work, commit, dir, files...)
			})
		}
		t.Run(commit+"/fair", func(t *testing.T) {
			goTest(t, work, commit, "04-watchdog/fair", "lock_test.go", "example_test.go")
		})
	}
}

// goTest runs test files of a release.
func goTest(t *testing.T, work workspace, commit, dir string, files ...string) {
	args := []string{"test", "-vet=off", "-count=1"}
	if commit == beforeProduction {
		skip := corrected
		if dir == "07-failover-demo" {
			skip += "|" + smallFences
		}
		args = append(args, "-skip", skip)
	}
	run(t, filepath.Join(work.released, commit, dir), work.env, "go", append(args, files...)...)
}

// An exercise that the release's make exercise created, and that was solved with the release's
// code, passes the current judge. Package exercise tests those begun at earlier releases.
func TestReleasedExercisesAreJudged(t *testing.T) {
	testenv.SkipUnlessLong(t)
	t.Parallel()
	t.Run(withProduction, func(t *testing.T) {
		judgeExercises(t, withProduction, "./internal/gen")
	})
	for _, commit := range []string{withLease, withSplitVote, withCopy} {
		t.Run(commit, func(t *testing.T) {
			judgeExercises(t, commit, "./internal/tools/maketargets")
		})
	}
}

// judgeExercises takes the package that implements the release's make exercise.
func judgeExercises(t *testing.T, commit, generator string) {
	root := rootWithHistory(t)
	release := t.TempDir()
	require.NoError(t, os.CopyFS(release, releasedFiles(t, root, commit)))
	chapters, err := fs.Glob(os.DirFS(release), "0*")
	require.NoError(t, err)

	// The module's path is below the repository's, so that it may import the judge.
	module := gosource.Files(readFiles(t, os.DirFS(root), "go.mod", "go.sum"))
	module["go.mod"] = strings.Replace(module["go.mod"], repo.ModulePath, repo.ModulePath+"/old", 1)
	module["go.mod"] += fmt.Sprintf("require %s v0.0.0\nreplace %[1]s => %q\n", repo.ModulePath, root)
	run(t, release, repo.CleanEnv(), "go", "build", "-o", "gen.exe", generator)
	for _, dir := range chapters {
		run(t, release, repo.CleanEnv(), filepath.Join(release, "gen.exe"), "exercise", dir[:2])
		exercises := os.DirFS(filepath.Join(release, "_exercise"))
		maps.Copy(module, readFiles(t, exercises, dir+"/requirements_test.go"))
		maps.Copy(module, readFiles(t, os.DirFS(release), dir+"/lock.go", dir+"/storage.go"))
		require.Contains(t, module, dir+"/requirements_test.go")
	}
	solutions := t.TempDir()
	require.NoError(t, withCurrentImports(module).Write(solutions))
	run(t, solutions, repo.CleanEnv(), "go", "test", "-vet=off", "./...")
}

// Copies that a release's own make lift wrote are updated in place by the current one.
func TestLiftedCopiesUpdateCleanly(t *testing.T) {
	testenv.SkipUnlessLong(t)
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip("make is not installed")
	}
	t.Parallel()
	t.Run(beforeProduction, func(t *testing.T) {
		updateCopies(t, beforeProduction, "release.go", "rollback.go")
	})
	t.Run(withLease, func(t *testing.T) { updateCopies(t, withLease) })
	t.Run(withSplitVote, func(t *testing.T) { updateCopies(t, withSplitVote) })
	t.Run(withCopy, func(t *testing.T) { updateCopies(t, withCopy) })
}

// updateCopies takes the files that every lock has gained since the release.
func updateCopies(t *testing.T, commit string, newFiles ...string) {
	root := rootWithHistory(t)
	release := t.TempDir()
	require.NoError(t, os.CopyFS(release, releasedFiles(t, root, commit)))

	// With this repository's requirements, the module has nothing to download.
	shop := t.TempDir()
	module := gosource.Files(readFiles(t, os.DirFS(root), "go.mod", "go.sum"))
	module["go.mod"] = strings.Replace(module["go.mod"], repo.ModulePath, "shop", 1)
	require.NoError(t, module.Write(shop))

	for _, lock := range []string{"03", "04", "fair", "05", "06", "07"} {
		t.Run(lock, func(t *testing.T) {
			dest := filepath.Join(shop, "lock"+lock)
			lift := []string{"lift", "CH=" + lock, "DEST=" + dest, "WITH=monitor"}
			run(t, release, repo.CleanEnv(), "make", lift...)
			before := inspectCopy(t, dest)

			out := run(t, root, repo.CleanEnv(), "make", append(lift, "FORCE=1")...)
			assert.NotContains(t, out, "WARNING", "the keys are the same")
			after := inspectCopy(t, dest)
			assert.NotEqual(t, before.header, after.header, "the copy was not updated")
			assert.Equal(t, before.packageName, after.packageName)
			want := slices.Concat(before.files, newFiles, []string{"client.go", "monitor/cluster.go"})
			if lock == "fair" {
				want = append(want, "exit.go")
			}
			lacksSplitVote := commit == beforeProduction || commit == withLease
			if lacksSplitVote && (lock == "06" || lock == "07") {
				want = append(want, "splitvote.go")
			}
			assert.ElementsMatch(t, want, after.files, "a file was added, removed or backed up")
			run(t, dest, repo.CleanEnv(), "go", "vet", "./...") // also compiles the tests
		})
	}
}

// liftedCopy describes a directory that make lift wrote.
type liftedCopy struct {
	header      string // the first line of lock.go, which names its origin
	packageName string
	files       []string
}

func inspectCopy(t *testing.T, dir string) liftedCopy {
	source, err := gosource.ReadText(filepath.Join(dir, "lock.go"))
	require.NoError(t, err)
	c := liftedCopy{header: gosource.Lines(source)[0], packageName: gosource.PackageName(source)}
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		c.files = append(c.files, name)
		return err
	})
	require.NoError(t, err)
	return c
}
