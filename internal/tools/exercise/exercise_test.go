package exercise

import (
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

// scratchModule is below the repository's module path, so it may import the judge.
const scratchModule = repo.ModulePath + "/scratch"

// loadInScratchModule returns a real exercise whose work directory is in a temporary module, so
// that tests never touch a reader's own solutions.
func loadInScratchModule(t *testing.T, number string) *Exercise {
	t.Helper()
	r := repotest.Real(t)
	e, err := Load(r, number)
	require.NoError(t, err)
	goMod := repotest.ReadFile(t, r.Path("go.mod"))
	goMod = strings.Replace(goMod, repo.ModulePath, scratchModule, 1)
	goMod += fmt.Sprintf("require %s v0.0.0\nreplace %[1]s => %q\n", repo.ModulePath, r.Root)
	e.repo = &repo.Repo{Root: repotest.Dir(t, gosource.Files{
		"go.mod": goMod,
		"go.sum": repotest.ReadFile(t, r.Path("go.sum")),
	})}
	return e
}

func write(t *testing.T, e *Exercise, name, text string) {
	t.Helper()
	require.NoError(t, gosource.Files{name: text}.Write(e.repo.Path(e.workDir)))
}

func TestFromSkeletonToSolution(t *testing.T) {
	e := loadInScratchModule(t, "3")
	require.ErrorContains(t, e.Try(io.Discard, term.NoColour), "make exercise CH=03")
	require.NoError(t, e.Start(io.Discard, false))

	var out strings.Builder
	require.ErrorContains(t, e.Try(&out, term.NoColour), "Not solved yet")
	assert.Regexp(t, `not implemented\s+at _exercise/03-safe-release/lock.go:\d+\s+$`, out.String())

	write(t, e, solutionFile, e.reference+"var _ = typo\n")
	err := e.Try(io.Discard, term.NoColour)
	require.ErrorContains(t, err, "does not compile")
	assert.Regexp(t, `03-safe-release.lock.go:\d+:\d+: undefined: typo`, err.Error())

	// A solution may have any file name, and a deleted test is restored.
	require.NoError(t, os.RemoveAll(e.repo.Path(e.workDir)))
	write(t, e, "mine.go", e.reference)
	out.Reset()
	require.NoError(t, e.Try(&out, term.NoColour))
	assert.Contains(t, out.String(), "Release is atomic ... ok")
	require.NoError(t, e.Compare(&out, term.NoColour))
	assert.Contains(t, out.String(), "identical to the reference solution")
}

func TestTryFailsIfTheJudgeDidNotRun(t *testing.T) {
	e := loadInScratchModule(t, "01")
	write(t, e, solutionFile, "package exercise\n")
	write(t, e, testFile, "package exercise\n")
	require.ErrorContains(t, e.Try(io.Discard, term.NoColour), "Not solved yet")
}

func TestStartNeverLosesWork(t *testing.T) {
	e := loadInScratchModule(t, "01")
	read := func(suffix string) string { return repotest.ReadFile(t, e.repo.Path(e.workDir+suffix)) }
	write(t, e, solutionFile, "first attempt")
	write(t, e, "notes.txt", "notes")
	require.ErrorContains(t, e.Start(io.Discard, false), "FORCE=1")
	require.Equal(t, "first attempt", read("/lock.go"))

	require.NoError(t, e.Start(io.Discard, true))
	write(t, e, solutionFile, "second attempt")
	require.NoError(t, e.Start(io.Discard, true))
	assert.Equal(t, "first attempt", read(".backup-1/lock.go"))
	assert.Equal(t, "notes", read(".backup-1/notes.txt"))
	assert.Equal(t, "second attempt", read(".backup-2/lock.go"))
	assert.Contains(t, read("/lock.go"), "not implemented")
}

func TestExerciseFromAnEarlierReleaseIsLeftUnchanged(t *testing.T) {
	e := loadInScratchModule(t, "04")
	write(t, e, solutionFile, "// An exercise, part 1 of 2: ...\n\npackage watchdog\n")
	assert.ErrorContains(t, e.Try(io.Discard, term.NoColour), "earlier version")
	assert.ErrorContains(t, e.Compare(io.Discard, term.NoColour), "earlier version")
	assert.NoFileExists(t, e.repo.Path(e.workDir+"/"+testFile))
}

func TestExerciseFollowsTheMovedJudge(t *testing.T) {
	e := loadInScratchModule(t, "01")
	write(t, e, testFile, `import "example.com/redislock/internal/gen/exercise/judge" // edited`)
	require.NoError(t, e.repairTest())
	assert.Equal(t, `import "example.com/redislock/internal/tools/exercise/judge" // edited`,
		repotest.ReadFile(t, e.repo.Path(e.workDir+"/"+testFile)))
}

func TestSkeletonHasRequirementsButNoSolution(t *testing.T) {
	files, err := loadInScratchModule(t, "06").skeleton()
	require.NoError(t, err)
	assert.Contains(t, files[solutionFile], "majority of all nodes")
	assert.NotContains(t, files[solutionFile], "broadcast")
	assert.Contains(t, files[testFile], "judge.Chapter06{Acquire: Acquire, Release: Release}")
}

func TestOutputFitsATerminal(t *testing.T) {
	for _, ch := range repotest.Real(t).Chapters {
		e := loadInScratchModule(t, ch.Number)
		var out strings.Builder
		require.NoError(t, e.Start(&out, false))
		require.NoError(t, e.Compare(&out, term.NoColour))
		assert.Contains(t, out.String(), `-    panic("not implemented")`)
		assert.Empty(t, term.TooWide(out.String()), ch.Dir)
	}
}

func TestMarkdownHasTaskCommandsAndFoldedHints(t *testing.T) {
	e, err := Load(repotest.New(t, gosource.Files{
		packageDir + "/chapters/01/lock.go":      "package exercise\n",
		packageDir + "/chapters/01/exercise.txt": "Count.\n\nIt is odd.\n\nIt is 1.\n",
	}), "01")
	require.NoError(t, err)
	assert.Contains(t, e.Markdown(), "**Write it yourself.** Count.\n\n```sh\nmake exercise CH=01")
	assert.Contains(t, e.Markdown(), "<summary>Hint 2</summary>\n\nIt is 1.\n\n</details>\n")
}

func TestLoadRejectsIncompleteExercises(t *testing.T) {
	r := repotest.New(t, gosource.Files{
		packageDir + "/chapters/01/lock.go":      "package exercise\n",
		packageDir + "/chapters/01/exercise.txt": "Count.\n",
	})
	for number, want := range map[string]string{
		"01": "needs a task and hints",
		"02": "has no exercise",
		"09": "choose from 01, 02",
	} {
		_, err := Load(r, number)
		assert.ErrorContains(t, err, want)
	}
}
