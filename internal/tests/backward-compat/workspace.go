package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// releasedPath is below the repository's module path, so that gotest.QuickBuild applies to it.
const releasedPath = repo.ModulePath + "/released"

// newWorkspace writes a go.work into tempDir, and returns an environment in which the go command
// uses it. It joins the repository at root with a module that has the code of each release, under
// import paths such as example.com/redislock/released/9324c4e/03-safe-release.
func newWorkspace(root, tempDir string) (env []string, err error) {
	root, err = filepath.EvalSymlinks(root) // as the go command does
	if err != nil {
		return nil, err
	}
	out, err := output(root, "go", "list", "-m", "-f={{.GoVersion}}", repo.ModulePath)
	if err != nil {
		return nil, err
	}
	goLine := "go " + string(out)
	released, err := releasedModule(root, goLine)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(tempDir, "go.work")
	text := fmt.Sprintf("%suse %q\nuse %q\n", goLine, root, released)
	return append(os.Environ(), "GOWORK="+file), os.WriteFile(file, []byte(text), 0o644)
}

// releasedModule returns the directory of the released code, and creates it if necessary. It is
// kept with Go's build cache, which would not recognise the packages in a new directory.
func releasedModule(root, goLine string) (string, error) {
	out, err := output(root, "go", "env", "GOCACHE")
	if err != nil {
		return "", err
	}
	cache := strings.TrimSpace(string(out))
	inputs := sha256.Sum256(fmt.Append(nil, releases, goLine, releasedPath))
	dir := filepath.Join(cache, fmt.Sprintf("redislock-releases-%x", inputs[:4]))
	if exists(dir) {
		if exists(filepath.Join(dir, "go.mod")) {
			return dir, nil
		}
		if err := os.RemoveAll(dir); err != nil { // A cache cleaner has emptied it.
			return "", err
		}
	}

	// Another process may be doing the same, so the directory must appear atomically.
	draft, err := os.MkdirTemp(cache, "redislock-draft-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(draft)
	if err := writeReleases(root, draft, goLine); err != nil {
		return "", err
	}
	if err := os.Rename(draft, dir); err != nil && !exists(dir) {
		return "", err
	}
	return dir, nil
}

func writeReleases(root, dir, goLine string) error {
	for _, commit := range releases {
		if err := writeRelease(root, filepath.Join(dir, commit), commit); err != nil {
			return err
		}
	}
	return gosource.Files{"go.mod": "module " + releasedPath + "\n" + goLine}.Write(dir)
}

// writeRelease writes a commit's code into dir. Its locks import its own core, not the current one.
func writeRelease(root, dir, commit string) error {
	// An old_names.go only forwards to another package, so it stores nothing.
	r := repo.Repo{Root: root}
	tree, err := r.Archive(commit, "*.go", ":!*_test.go", ":!*/old_names.go")
	if err != nil {
		return err
	}
	if err := os.CopyFS(dir, tree); err != nil {
		return err
	}
	code, err := gosource.ReadTree(dir, ".go")
	if err != nil {
		return err
	}
	return withImportsFrom(releasedPath+"/"+commit, code).Write(dir)
}

// withImportsFrom makes released code import this repository's packages from another path.
func withImportsFrom(importPath string, code gosource.Files) gosource.Files {
	updated := gosource.Files{}
	for name, text := range code {
		updated[name] = strings.ReplaceAll(text, `"`+repo.OriginalModulePath+"/", `"`+importPath+"/")
	}
	return updated
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
