package mutation

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
)

// overlay returns the mutated file under its path in the repository.
func (m Mutation) overlay(mutant Mutant) gosource.Files {
	return gosource.Files{m.Dir + "/" + mutant.File: mutant.Text}
}

// testWith runs go test with the arguments that select tests, as if the changed files replaced
// those of the repository.
func testWith(r *repo.Repo, changed gosource.Files, selection []string) (gotest.Result, error) {
	dir, err := os.MkdirTemp("", "redislock-overlay-")
	if err != nil {
		return gotest.Result{}, err
	}
	defer os.RemoveAll(dir)
	overlay, err := writeOverlay(dir, r, changed)
	if err != nil {
		return gotest.Result{}, err
	}

	// -short skips the comparison with recorded timelines, which fails for harmless changes too.
	args := []string{"-overlay", overlay, "-short", "-timeout=3m"}
	erase := term.Progress("compiling and running the tests ...")
	result, err := gotest.Run(r, repo.CleanEnv(), append(args, selection...)...)
	erase()
	if err != nil {
		return gotest.Result{}, err
	}
	if !result.Started() {
		return gotest.Result{}, fmt.Errorf("go test did not start:\n%s", result.Output)
	}
	result.Output = strings.ReplaceAll(result.Output, dir+string(filepath.Separator), "")
	return result, nil
}

// testPackages returns the packages with the lock's tests, the chapter's scenarios and the tests of
// the mutated code.
func testPackages(ch repo.Chapter, mutations ...Mutation) []string {
	packages := []string{"./" + ch.CodeDir, "./" + ch.Dir}
	for _, m := range mutations {
		if !slices.Contains(packages, "./"+m.Dir) {
			packages = append(packages, "./"+m.Dir)
		}
	}
	return packages
}

// selectTests returns the arguments that run some of a mutation's tests. Compiling is the slow part,
// so it selects no more code than they need.
func selectTests(r *repo.Repo, ch repo.Chapter, m Mutation, tests []string) []string {
	lockPackage, run := "./"+ch.CodeDir, gotest.RunFlag(tests...)
	files, _ := gosource.ReadTests(r.Path(ch.CodeDir)) // go test reports the error
	target := lockPackage + "/" + standaloneTests
	for _, test := range tests {
		topLevel, _, _ := strings.Cut(test, "/")
		decl, err := files.Find(topLevel)
		if err != nil {
			return append(testPackages(ch, m), run)
		}
		if decl.File != standaloneTests {
			target = lockPackage
		}
	}
	return []string{target, run}
}

// standaloneTests compiles without the package's other tests, because people copy it.
const standaloneTests = "lock_test.go"

// writeOverlay writes files into dir and returns the path of a file for the -overlay flag.
func writeOverlay(dir string, r *repo.Repo, files gosource.Files) (string, error) {
	if err := files.Write(dir); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name := range files {
		replace[r.Path(name)] = filepath.Join(dir, name)
	}
	config, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, config, 0o644)
}
