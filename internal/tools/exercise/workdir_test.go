package exercise

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

const renameAdvice = `rename "_exercise" to "exercise"`

func TestWorkContinuesInTheRenamedFolder(t *testing.T) {
	r := miniature(t, "judge Lock01{}\n\nomit secret\n\n// Odd.\nfunc Count")
	before, err := Load(r, "01")
	require.NoError(t, err)
	var out strings.Builder
	require.NoError(t, before.Start(&out, false))
	assert.Contains(t, out.String(), renameAdvice)
	write(t, before, lockFile, "package one\nfunc Count() int { return 7 }")

	require.NoError(t, os.Rename(r.Path("_exercise"), r.Path("exercise")))
	after, err := Load(r, "01")
	require.NoError(t, err)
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
		e, err := Load(r, "01")
		require.NoError(t, err)
		assert.Equal(t, tc.want, e.workDir, tc.name)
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
