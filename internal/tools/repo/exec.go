package repo

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// Exec runs a command in the repository's root and returns its combined output and exit status.
// A non-zero status is not an error.
func (r *Repo) Exec(env []string, name string, args ...string) (string, int, error) {
	cmd := exec.Command(name, args...)
	cmd.Dir = r.Root
	cmd.Env = env
	output, err := cmd.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return string(output), exit.ExitCode(), nil
	}
	return string(output), 0, err
}

// CleanEnv returns the environment without the variables that change what our tests print.
func CleanEnv() []string {
	setByMake := []string{"MAKEFLAGS", "MAKELEVEL", "MFLAGS", "MAKEOVERRIDES"}
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return strings.HasPrefix(name, "REDISLOCK_") || slices.Contains(setByMake, name)
	})
}
