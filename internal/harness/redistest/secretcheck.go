package redistest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
)

// Password is the password that tests give their servers. It contains a comma, to catch code that
// splits address lists carelessly. Both halves are SecretMarker, so a partial leak is found too.
const (
	Password     = SecretMarker + "," + SecretMarker
	SecretMarker = "hush"
)

// childEnv is set in the child process whose output is being checked.
const childEnv = "REDISLOCK_HUSHED"

// RunWithSecretCheck replaces m.Run in a TestMain, and fails if the tests print SecretMarker. It
// runs them in a child process, so it also sees what libraries log.
func RunWithSecretCheck(m interface{ Run() int }) int {
	if os.Getenv(childEnv) != "" {
		return m.Run()
	}
	program, err := os.Executable()
	if err != nil {
		panic(err)
	}
	var printed syncBuffer
	cmd := exec.Command(program, os.Args[1:]...)
	cmd.Env = append(os.Environ(), childEnv+"=1")
	cmd.Stdout = io.MultiWriter(os.Stdout, &printed)
	cmd.Stderr = io.MultiWriter(os.Stderr, &printed)
	cmd.WaitDelay = waitTimeout
	err = cmd.Run()
	var exitErr *exec.ExitError
	switch {
	case strings.Contains(printed.String(), SecretMarker):
		fmt.Println("FAIL: the test output contains a password")
		return 1
	case errors.As(err, &exitErr):
		return exitErr.ExitCode()
	case err != nil:
		fmt.Println("FAIL:", err)
		return 1
	}
	return 0
}
