package experiment

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/source"
)

// testResult is the outcome of one run of go test.
type testResult struct {
	passed bool
	output string
}

var (
	resultLine      = regexp.MustCompile(`(?m)^(ok|FAIL)\b`)
	buildFailedLine = regexp.MustCompile(`(?m)^FAIL\s.*\[(build|setup) failed\]$`)
	failedTestLine  = regexp.MustCompile(`(?m)^ *--- FAIL: (\S+).*\n`)
	panicLine       = regexp.MustCompile(`(?m)^(panic|fatal error): `)
)

func (t testResult) built() bool { return !buildFailedLine.MatchString(t.output) }

func (t testResult) panicked() bool { return panicLine.MatchString(t.output) }

// failed returns the names of the tests and subtests that failed.
func (t testResult) failed() []string {
	var names []string
	for _, match := range failedTestLine.FindAllStringSubmatch(t.output, -1) {
		names = append(names, match[1])
	}
	return names
}

// testWith runs go test with args as if the chapter's package consisted of code.
func testWith(r *repo.Repo, ch repo.Chapter, code source.Files, args ...string) (testResult, error) {
	dir, err := os.MkdirTemp("", "redislock-overlay-")
	if err != nil {
		return testResult{}, err
	}
	defer os.RemoveAll(dir)
	overlay, err := writeOverlay(dir, r, ch, code)
	if err != nil {
		return testResult{}, err
	}

	args = append([]string{"test", "-overlay", overlay, "-vet=off"}, args...)
	output, status, err := r.Exec(repo.CleanEnv(), "go", args...)
	if err != nil {
		return testResult{}, err
	}
	if status != 0 && !resultLine.MatchString(output) {
		if repo.InModuleCache(r.Root) {
			return testResult{}, repo.NeedsCheckoutError()
		}
		return testResult{}, fmt.Errorf("go test did not start:\n%s", output)
	}
	output = strings.ReplaceAll(output, dir+string(filepath.Separator), ch.Dir+"/")
	return testResult{passed: status == 0, output: output}, nil
}

// writeOverlay writes code into dir and returns the path of a file for the -overlay flag.
func writeOverlay(dir string, r *repo.Repo, ch repo.Chapter, code source.Files) (string, error) {
	if err := code.Write(dir); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name := range ch.Code {
		replace[r.Path(ch.Dir+"/"+name)] = "" // an empty path hides the file
	}
	for name := range code {
		replace[r.Path(ch.Dir+"/"+name)] = filepath.Join(dir, name)
	}
	config, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, config, 0o644)
}
