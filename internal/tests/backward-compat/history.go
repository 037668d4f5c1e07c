package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
)

// releases has one commit for each format of the data in Redis, and then the latest release.
var releases = []string{
	"9324c4e", // the keys of locks 01 to 07, and the Guard's
	"e31c5a0", // holder names, and a fair queue whose release reserves the key for a waiter
	"c1459f7", // a fair queue whose release only wakes a waiter, and each lock.go's keys
	"4683477", // large fences, and the Guard's numbered writes
	"e9d5efc", // the latest release
}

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
