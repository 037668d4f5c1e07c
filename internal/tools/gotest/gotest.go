// Package gotest runs go test for the tools, and interprets its output.
package gotest

import (
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/repo"
)

// Result is the outcome of one run of go test.
type Result struct {
	Passed bool
	Output string
}

// Run runs go test in the repository's root, with [QuickBuild] and without go vet. A failing test
// is not an error.
func Run(r *repo.Repo, env []string, args ...string) (Result, error) {
	args = slices.Concat([]string{"test"}, args, []string{"-vet=off", QuickBuild}) // -C must be first
	output, status, err := r.Exec(env, "go", args...)
	if err != nil {
		return Result{}, err
	}
	return Result{Passed: status == 0, Output: output}, nil
}

// RunFlag returns the -run flag that selects exactly the named tests and subtests.
func RunFlag(tests ...string) string {
	var patterns []string
	for _, test := range tests {
		patterns = append(patterns, strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^"))
	}
	return "-run=^" + strings.Join(patterns, "$|^") + "$"
}

var (
	packageLine     = regexp.MustCompile(`(?m)^(ok|FAIL)\b`)
	buildFailedLine = regexp.MustCompile(`(?m)^FAIL\s.*\[(build|setup) failed\]$`)
	failedTestLine  = regexp.MustCompile(`(?m)^ *--- FAIL: (\S+).*\n`)
	panicLine       = regexp.MustCompile(`(?m)^(panic|fatal error): `)
)

// Started reports whether the go command got as far as a package. It does not if, for example,
// go.mod is invalid.
func (r Result) Started() bool { return r.Passed || packageLine.MatchString(r.Output) }

// Built reports whether the packages compiled.
func (r Result) Built() bool { return !buildFailedLine.MatchString(r.Output) }

// Panicked reports whether a test binary crashed, which skips its remaining tests.
func (r Result) Panicked() bool { return panicLine.MatchString(r.Output) }

// FailedTests returns the names of the tests and subtests that failed.
func (r Result) FailedTests() []string {
	var names []string
	for _, match := range failedTestLine.FindAllStringSubmatch(r.Output, -1) {
		names = append(names, match[1])
	}
	return names
}
