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

// testWith runs go test with the arguments that select tests, as if the chapter's package consisted
// of code.
func testWith(
	r *repo.Repo, ch repo.Chapter, code gosource.Files, selection []string,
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
	result, err := gotest.Run(r, repo.CleanEnv(), append(args, selection...)...)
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

// testPackages returns the packages with the lock's tests and the chapter's scenarios.
func testPackages(ch repo.Chapter) []string {
	return []string{"./" + ch.CodeDir, "./" + ch.Dir}
}

// oneTest selects a test. Compiling is the slow part, so it selects no more code than that needs.
func oneTest(r *repo.Repo, ch repo.Chapter, test string) []string {
	lockPackage, scenarioPackage := "./"+ch.CodeDir, "./"+ch.Dir
	run := gotest.RunFlag(test)
	files, _ := gosource.ReadTests(r.Path(ch.CodeDir)) // go test reports the error
	topLevel, _, _ := strings.Cut(test, "/")
	decl, err := files.Find(topLevel)
	switch {
	case err != nil:
		return []string{lockPackage, scenarioPackage, run}
	case decl.File == standaloneTests:
		return []string{lockPackage + "/" + standaloneTests, run}
	default:
		return []string{lockPackage, run}
	}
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
