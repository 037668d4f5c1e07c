package exercise

import (
	"io"
	"os/exec"
	"strings"

	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
)

// CheckJudges runs the judges' tests, which are too slow for make test, for the given chapters or
// for all.
func CheckJudges(r *repo.Repo, chapters []string, out io.Writer) error {
	var numbers []string
	for _, chapter := range chapters {
		e, err := Load(r, chapter)
		if err != nil {
			return err
		}
		numbers = append(numbers, e.number)
	}
	cmd := exec.Command("go", "test", "-vet=off", gotest.QuickBuild, "-timeout=30m",
		"-run=^TestJudges/("+strings.Join(numbers, "|")+")")
	cmd.Dir = r.Path(packageDir)
	cmd.Env = append(repo.CleanEnv(), "REDISLOCK_LONG=1")
	cmd.Stdout = out
	cmd.Stderr = out
	return cmd.Run()
}
