package repo

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
)

// Current loads the repository that contains the working directory.
func Current() (*Repo, error) {
	root, err := ModuleRoot(".")
	if err != nil {
		return nil, err
	}
	return Load(root)
}

// CurrentOrCompiled is like [Current], but falls back to the source that this program was compiled
// from. After "go run IMPORT-PATH@version" that is in the module cache.
func CurrentOrCompiled() (*Repo, error) {
	if r, err := Current(); err == nil {
		return r, nil
	}
	_, thisFile, _, _ := runtime.Caller(0)
	r, err := Load(filepath.Join(filepath.Dir(thisFile), "..", "..", ".."))
	if err != nil {
		return nil, errors.New("repository not found: clone it and run the command there")
	}
	return r, nil
}

// ModuleRoot returns the nearest directory at or above dir that contains a go.mod.
func ModuleRoot(dir string) (string, error) {
	current, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.Stat(filepath.Join(current, "go.mod")); err == nil {
			return current, nil
		}
		parent := filepath.Dir(current)
		if parent == current {
			return "", fmt.Errorf("no go.mod in %s or above it", dir)
		}
		current = parent
	}
}

// InModuleCache reports whether dir is in Go's module cache, which is read-only and does not allow
// overlays.
func InModuleCache(dir string) bool {
	cache, err := exec.Command("go", "env", "GOMODCACHE").Output()
	if err != nil {
		return false
	}
	relative, err := filepath.Rel(strings.TrimSpace(string(cache)), dir)
	return err == nil && filepath.IsLocal(relative)
}

// NeedsCheckoutError explains how to get a writable copy of the repository.
func NeedsCheckoutError() error {
	const dir = "/internal/tools/maketargets"
	program := "." + dir
	if info, ok := debug.ReadBuildInfo(); ok {
		version := info.Main.Version
		if strings.HasPrefix(version, "v") && !strings.Contains(version, "+") {
			program = info.Main.Path + dir + "@" + version
		}
	}
	return fmt.Errorf(`this command must run in a writable copy of the repository.
Clone it, or copy it from Go's module cache:
  go run %s copy`, program)
}

// Copy copies the repository to ./redislock, or to ~/redislock if the working directory is in the
// module cache. It never overwrites an existing directory.
func (r *Repo) Copy() (*Repo, error) {
	parent, err := os.Getwd()
	if err == nil && InModuleCache(parent) {
		parent, err = os.UserHomeDir()
	}
	if err != nil {
		return nil, err
	}
	if relative, err := filepath.Rel(r.Root, parent); err == nil && filepath.IsLocal(relative) {
		return nil, fmt.Errorf("%s is already a writable copy of the repository", r.Root)
	}
	dest := filepath.Join(parent, "redislock")
	if _, err := os.Lstat(dest); err == nil {
		return nil, fmt.Errorf("%s already exists: run the command there", dest)
	}
	if err := os.CopyFS(dest, os.DirFS(r.Root)); err != nil {
		return nil, errors.Join(err, os.RemoveAll(dest))
	}
	return Load(dest)
}
