// Backward-compat verifies that the current locks work with the data that released ones store, and
// that the names on the latest release's pages still compile. Its tests take the released code from
// git history, and are skipped if that is missing, unless REDISLOCK_REQUIRE_HISTORY=1.
//
// The tests in testdata/mixed import released locks, so they compile only in a workspace that has
// them. This program runs a command on those tests:
//
//	go run ./internal/tests/backward-compat go test -v -run TestRollingDeployment
//	go run ./internal/tests/backward-compat go vet
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"

	"example.com/redislock/internal/tools/repo"
)

// mixedDir has the tests that import both released and current code.
const mixedDir = "internal/tests/backward-compat/testdata/mixed"

func main() {
	log.SetFlags(0)
	if len(os.Args) < 2 {
		log.Fatal("usage: backward-compat COMMAND [ARGUMENT...]")
	}
	if err := runInWorkspace(os.Args[1], os.Args[2:]...); err != nil {
		log.Fatal(err)
	}
}

func runInWorkspace(name string, args ...string) error {
	root, err := repo.ModuleRoot(".")
	if err != nil {
		return err
	}
	if err := checkHistory(root); err != nil {
		if historyRequired() {
			return fmt.Errorf("REDISLOCK_REQUIRE_HISTORY=1, but %w", err)
		}
		log.Printf("skipped: %v", err)
		return nil
	}
	tempDir, err := os.MkdirTemp("", "redislock-workspace-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(tempDir)
	env, err := newWorkspace(root, tempDir)
	if err != nil {
		return err
	}
	cmd := exec.Command(name, args...)
	cmd.Dir = filepath.Join(root, mixedDir)
	cmd.Env = env
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	return cmd.Run()
}
