package mutation

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
)

// testWith runs the named tests, or all if there are none, as if the chapter's package consisted of
// code.
func testWith(
	r *repo.Repo, ch repo.Chapter, code gosource.Files, tests []string,
) (gotest.Result, error) {
	dir, err := os.MkdirTemp("", "redislock-overlay-")
	if err != nil {
		return gotest.Result{}, err
	}
	defer os.RemoveAll(dir)
	overlay, err := writeOverlay(dir, r, ch, code)
	if err != nil {
		return gotest.Result{}, err
	}

	// -short skips the comparison with recorded timelines, which fails for harmless changes too.
	erase := term.Progress("compiling and running the tests ...")
	args := []string{"-overlay", overlay, "-vet=off", "-short", "-timeout=3m"}
	result, err := gotest.Run(r, repo.CleanEnv(), append(args, selectTests(r, ch, tests)...)...)
	erase()
	if err != nil {
		return gotest.Result{}, err
	}
	if !result.Started() {
		if repo.InModuleCache(r.Root) {
			return gotest.Result{}, repo.NeedsCheckoutError()
		}
		return gotest.Result{}, fmt.Errorf("go test did not start:\n%s", result.Output)
	}
	result.Output = strings.ReplaceAll(result.Output, dir+string(filepath.Separator), ch.CodeDir+"/")
	return result, nil
}

// selectTests returns the arguments with which go test runs the named tests, or all. Compiling is
// the slow part, so it selects no more code than those tests need.
func selectTests(r *repo.Repo, ch repo.Chapter, tests []string) []string {
	lockPackage, scenarioPackage := "./"+ch.CodeDir, "./"+ch.Dir
	if len(tests) == 0 {
		// Leave out the examples, in which a mutated lock can panic and end the run.
		return []string{lockPackage, scenarioPackage, "-run=^Test"}
	}
	run := gotest.RunFlag(tests...)
	files, _ := gosource.ReadTests(r.Path(ch.CodeDir)) // go test reports the error
	target := lockPackage + "/" + standaloneTests
	for _, test := range tests {
		decl, err := files.Find(topLevel(test))
		if err != nil {
			return []string{lockPackage, scenarioPackage, run}
		}
		if decl.File != standaloneTests {
			target = lockPackage
		}
	}
	return []string{target, run}
}

// standaloneTests compiles without the package's other tests, because people copy it.
const standaloneTests = "lock_test.go"

// writeOverlay writes code into dir and returns the path of a file for the -overlay flag.
func writeOverlay(dir string, r *repo.Repo, ch repo.Chapter, code gosource.Files) (string, error) {
	if err := code.Write(dir); err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name := range ch.Code {
		replace[r.Path(ch.CodeDir+"/"+name)] = "" // an empty path hides the file
	}
	for name := range code {
		replace[r.Path(ch.CodeDir+"/"+name)] = filepath.Join(dir, name)
	}
	config, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, config, 0o644)
}
