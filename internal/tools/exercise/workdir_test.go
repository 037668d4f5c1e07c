package exercise

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

const renameAdvice = `rename "_exercise" to "exercise"`

func TestWorkContinuesInTheRenamedFolder(t *testing.T) {
	r := miniature(t, "judge Lock01{}\n\nomit secret\n\n// Odd.\nfunc Count")
	before := load(t, r, "01")
	var out strings.Builder
	require.NoError(t, before.Start(&out, false))
	assert.Contains(t, out.String(), renameAdvice)
	write(t, before, lockFile, "package one\nfunc Count() int { return 7 }")

	require.NoError(t, os.Rename(r.Path("_exercise"), r.Path("exercise")))
	after := load(t, r, "01")
	assert.Equal(t, before.Markdown(), after.Markdown(), "the page depends on the reader's folder")

	out.Reset()
	require.NoError(t, after.Compare(&out, term.NoColour))
	assert.Contains(t, out.String(), "return 7")
	require.ErrorContains(t, after.Start(io.Discard, false), "already exists")

	out.Reset()
	require.NoError(t, after.Start(&out, true))
	assert.NotContains(t, out.String(), renameAdvice)
	assert.FileExists(t, r.Path("exercise/01-one/lock.go"))
	assert.FileExists(t, r.Path("exercise/01-one.backup-1/lock.go"))
	assert.NoDirExists(t, r.Path("_exercise"))
}

func TestLoadChoosesTheWorkFolder(t *testing.T) {
	for _, tc := range []struct {
		name  string
		files gosource.Files
		want  string
	}{
		{"neither folder", nil, "_exercise/01-one"},
		{"both folders", gosource.Files{"exercise/a": "", "_exercise/01-one/a": ""}, "exercise/01-one"},
		{"a file named exercise", gosource.Files{"exercise": ""}, "_exercise/01-one"},
	} {
		r := miniature(t, "judge Lock01{}\n\nomit secret")
		require.NoError(t, tc.files.Write(r.Root))
		e := load(t, r, "01")
		assert.Equal(t, tc.want, e.workDir, tc.name)
	}
}

// An editor's open tab recreates the old folder after the reader has renamed it.
func TestTryNamesTheCopyThatItIgnores(t *testing.T) {
	e := loadInScratchModule(t, "03")
	write(t, e, lockFile, e.reference[lockFile])
	e.workDir = "exercise/03-safe-release"
	const notice = "Ignoring _exercise/03-safe-release"

	var out strings.Builder
	require.ErrorContains(t, e.Try(&out, term.NoColour), "no solution in exercise/03-safe-release")
	assert.Contains(t, out.String(), notice)

	require.NoError(t, e.Start(io.Discard, false))
	out.Reset()
	require.ErrorContains(t, e.Try(&out, term.NoColour), "Not solved yet")
	assert.Contains(t, out.String(), notice)

	write(t, e, lockFile, e.reference[lockFile])
	out.Reset()
	require.NoError(t, e.Try(&out, term.NoColour))
	assert.Contains(t, out.String(), notice)
}

func TestOneCopyGetsNoNotice(t *testing.T) {
	for name, files := range map[string]gosource.Files{
		"default folder":  {"_exercise/01-one/lock.go": ""},
		"renamed folder":  {"exercise/01-one/lock.go": ""},
		"another chapter": {"exercise/01-one/lock.go": "", "_exercise/02-two/lock.go": ""},
		"no code":         {"exercise/01-one/lock.go": "", "_exercise/01-one/.lock.go.swp": ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := miniature(t, "judge Lock01{}\n\nomit secret")
			require.NoError(t, files.Write(r.Root))
			e := load(t, r, "01")
			var out strings.Builder
			e.reportIgnoredCopy(&out)
			assert.Empty(t, out.String())
		})
	}
}

func TestUnfinishedWorkIsLeftOutOfTheTree(t *testing.T) {
	r := scratchRepo(t)
	require.NoError(t, gosource.Files{
		"_exercise/01-one/lock.go": "package one\nfunc (",
		"exercise/01-one/lock.go":  "package one\nfunc (",
		"tools/exercise/tool.go":   "package exercise\n",
	}.Write(r.Root))

	packages, status, err := r.Exec(repo.CleanEnv(), "go", "list", "./...")
	require.NoError(t, err)
	require.Zero(t, status, packages)
	assert.Equal(t, scratchModule+"/tools/exercise", strings.TrimSpace(packages))

	files, err := gosource.ReadTree(r.Root, ".go")
	require.NoError(t, err)
	assert.Equal(t, []string{"tools/exercise/tool.go"}, files.Names())
}
