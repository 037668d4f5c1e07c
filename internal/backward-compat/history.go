package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// releases are the commits that the current code must stay compatible with, oldest first.
var releases = []string{"9324c4e", "e31c5a0", "d3b731e", "c1459f7"}

// historyRequired reports whether missing history is a failure instead of a reason to skip.
func historyRequired() bool { return os.Getenv("REDISLOCK_REQUIRE_HISTORY") == "1" }

// checkHistory returns an error unless git can read every release in the repository at root.
func checkHistory(root string) error {
	if _, err := exec.LookPath("git"); err != nil {
		return errors.New("the released code comes from git history, but git is not installed")
	}
	for _, commit := range releases {
		if _, err := output(root, "git", "cat-file", "-e", commit+"^{commit}"); err != nil {
			return fmt.Errorf("release %s is not in the git history: use a full clone, "+
				"or run git fetch --unshallow (%w)", commit, err)
		}
	}
	return nil
}

// archive returns the files of a commit: all of them, or those that match the git pathspecs.
func archive(root, commit string, pathspecs ...string) (fs.FS, error) {
	args := []string{"-c", "core.autocrlf=false", "archive", "--format=zip", "-0", commit}
	data, err := output(root, "git", append(args, pathspecs...)...)
	if err != nil {
		return nil, err
	}
	return zip.NewReader(bytes.NewReader(data), int64(len(data)))
}

// workspace returns the directory of a Go workspace, and creates it if necessary. The workspace
// joins the repository at root with a module that has the chapters of every release, under import
// paths such as example.com/released/9324c4e/03-safe-release.
//
// It is kept between runs, because Go's build cache does not recognise a package that has moved.
func workspace(root string) (string, error) {
	out, err := output(root, "go", "list", "-m", "-f={{.GoVersion}}", repo.ModulePath)
	if err != nil {
		return "", err
	}
	goVersion := strings.TrimSpace(string(out))
	scratch := filepath.Join(root, ".scratch")
	dir := filepath.Join(scratch, strings.Join(releases, "-")+"-go"+goVersion)
	if exists(dir) {
		return dir, nil
	}

	// Another process may be doing the same, so the directory must appear atomically.
	if err := os.MkdirAll(scratch, 0o755); err != nil {
		return "", err
	}
	draft, err := os.MkdirTemp(scratch, "draft-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(draft)
	if err := writeWorkspace(root, draft, goVersion); err != nil {
		return "", err
	}
	if err := os.Rename(draft, dir); err != nil && !exists(dir) {
		return "", err
	}
	return dir, nil
}

func writeWorkspace(root, dir, goVersion string) error {
	for _, commit := range releases {
		chapters, err := archive(root, commit, "0*")
		if err != nil {
			return err
		}
		if err := os.CopyFS(filepath.Join(dir, commit), chapters); err != nil {
			return err
		}
	}
	return gosource.Files{
		"go.mod":  "module example.com/released\n\ngo " + goVersion + "\n",
		"go.work": "go " + goVersion + "\n\nuse .\nuse ../..\n",
	}.Write(dir)
}

// workspaceEnv returns an environment in which the go command uses the workspace in dir.
func workspaceEnv(dir string) []string {
	return append(os.Environ(), "GOWORK="+filepath.Join(dir, "go.work"))
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// output runs a command in dir and returns its standard output.
func output(dir, name string, args ...string) ([]byte, error) {
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return nil, fmt.Errorf("%s: %s", name, bytes.TrimSpace(exit.Stderr))
	}
	return out, err
}
