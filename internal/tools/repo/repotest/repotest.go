// Package repotest builds miniature repositories for the tests of the tools.
package repotest

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// twoChapters is only parsed, never compiled.
var twoChapters = gosource.Files{
	"go.mod":         "module example.com/redislock\n",
	"01-one/lock.go": "package one\n\nfunc New() int { return 1 }\n",
	"02-two/lock.go": "package two\n\nfunc New() int { return 2 }\n",
	"01-one/scenarios_test.go": `package one_test

func TestLateDel(t *testing.T) {
	story.Run(t, story.Scenario{KnownLimit: true})
}

func TestMutex(t *testing.T) {
	story.Run(t, story.Scenario{Featured: true})
}
`,
}

// New returns a repository with the chapters 01-one and 02-two, and with extra files.
func New(t *testing.T, extra gosource.Files) *repo.Repo {
	t.Helper()
	root := Dir(t, twoChapters)
	require.NoError(t, extra.Write(root))
	return Load(t, root)
}

// Load returns the repository at root.
func Load(t *testing.T, root string) *repo.Repo {
	t.Helper()
	r, err := repo.Load(root)
	require.NoError(t, err)
	return r
}

// Real returns the repository that the test is part of.
func Real(t *testing.T) *repo.Repo {
	t.Helper()
	r, err := repo.Current()
	require.NoError(t, err)
	return r
}

// Dir returns a temporary directory that contains only files.
func Dir(t *testing.T, files gosource.Files) string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, files.Write(dir))
	return dir
}

// ReadFile returns a file's exact contents.
func ReadFile(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	return string(data)
}
