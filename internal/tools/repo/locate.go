package repo

import (
	"fmt"
	"os"
	"path/filepath"
)

// Current loads the repository that contains the working directory.
func Current() (*Repo, error) {
	root, err := ModuleRoot(".")
	if err != nil {
		return nil, err
	}
	return Load(root)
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
