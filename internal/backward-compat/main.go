// Backward-compat verifies that the current code is compatible with every release. Its tests take
// the released code from git history, and are skipped if that is missing, unless
// REDISLOCK_REQUIRE_HISTORY=1.
//
// The tests in testdata/mixed import released locks, so they compile only in a workspace that has
// them, which is created in .scratch. This program runs a command on those tests:
//
//	go run ./internal/backward-compat go test -v -run TestRollingDeployment
//	go run ./internal/backward-compat go vet
package main

import (
	"log"
	"os"
	"os/exec"
	"path/filepath"

	"example.com/redislock/internal/tools/repo"
)

// mixedDir has the tests that import both released and current code.
const mixedDir = "internal/backward-compat/testdata/mixed"

func main() {
	log.SetFlags(0)
	if len(os.Args) < 2 {
		log.Fatal("usage: backward-compat COMMAND [ARGUMENT...]")
	}
	root, err := repo.ModuleRoot(".")
	if err != nil {
		log.Fatal(err)
	}
	if err := checkHistory(root); err != nil {
		if historyRequired() {
			log.Fatalf("REDISLOCK_REQUIRE_HISTORY=1, but %v", err)
		}
		log.Printf("skipped: %v", err)
		return
	}
	dir, err := workspace(root)
	if err != nil {
		log.Fatal(err)
	}
	cmd := exec.Command(os.Args[1], os.Args[2:]...)
	cmd.Dir = filepath.Join(root, mixedDir)
	cmd.Env = workspaceEnv(dir)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		log.Fatal(err)
	}
}
