package main

import (
	"io/fs"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/repo"
)

// rootWithHistory returns the root of the repository. If the releases are not in its history, the
// test is skipped, or fails if REDISLOCK_REQUIRE_HISTORY=1.
func rootWithHistory(t *testing.T) string {
	t.Helper()
	root, err := repo.ModuleRoot(".")
	require.NoError(t, err)
	dependOnTree(t, root)
	if err := checkHistory(root); err != nil {
		if historyRequired() {
			t.Fatalf("REDISLOCK_REQUIRE_HISTORY=1, but %v", err)
		}
		t.Skip(err)
	}
	return root
}

// dependOnTree makes go test discard its cached result when any file changes, or history is
// fetched. It does not see what child processes read, but it does record the size and modification
// time of each entry in a directory that the test lists.
func dependOnTree(t *testing.T, root string) {
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name()[0] == '.' && name != "." {
			return fs.SkipDir
		}
		return err
	})
	require.NoError(t, err)
}

// readFiles returns the contents of the files that match any of the patterns, by name.
func readFiles(t *testing.T, tree fs.FS, patterns ...string) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, pattern := range patterns {
		names, err := fs.Glob(tree, pattern)
		require.NoError(t, err)
		for _, name := range names {
			data, err := fs.ReadFile(tree, name)
			require.NoError(t, err)
			files[name] = string(data)
		}
	}
	return files
}
