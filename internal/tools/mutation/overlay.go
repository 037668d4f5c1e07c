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

// testWith runs the chapter's tests that runFlag selects, as if its package consisted of code.
func testWith(
	r *repo.Repo, ch repo.Chapter, code gosource.Files, runFlag string,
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
	result, err := gotest.Run(r, repo.CleanEnv(),
		"-overlay", overlay, "-vet=off", "-short", "-timeout=3m", runFlag,
		"./"+ch.CodeDir, "./"+ch.Dir) // The scenarios are in the chapter's folder.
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
