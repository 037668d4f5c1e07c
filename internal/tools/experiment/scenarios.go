package experiment

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/repo"
)

// integrationDir has a directory for each chapter, with its slower tests.
const integrationDir = "internal/integration/"

// showTour prints the chapters' recorded timelines, as "make tour" does.
func showTour(r *repo.Repo, chapters []string, p *printer) error {
	return runInteractive(r, p, "sh", append([]string{"internal/story/tour.sh"}, chapters...)...)
}

// runScenarios checks that a chapter's scenarios match their recorded timelines, and prints those.
func runScenarios(r *repo.Repo, ch repo.Chapter, p *printer) error {
	if _, err := runPassingTests(r, p, repo.RunFlag(ch.ScenarioTests()...), "./"+ch.Dir); err != nil {
		return err
	}
	return showTour(r, []string{ch.Number}, p)
}

// runExplorations prints the shortest unsafe interleaving that the explorer finds for each lock.
func runExplorations(r *repo.Repo, _ []string, p *printer) error {
	args := []string{"-count=1", "-v", "-run=Explore"}
	for _, ch := range r.Chapters {
		args = append(args, "./"+integrationDir+ch.Dir)
	}
	output, err := runPassingTests(r, p, args...)
	if err != nil {
		return err
	}
	p.printf("%s\n", stripTestStatus(output))
	return nil
}

// runPreviousLock runs the scenarios that a chapter fixes against the previous chapter's lock.
// It succeeds only if they fail.
func runPreviousLock(r *repo.Repo, ch repo.Chapter, p *printer) error {
	var fixed []string
	for _, s := range ch.Scenarios {
		if !s.Limit {
			fixed = append(fixed, strings.TrimPrefix(s.Test, "Test"))
		}
	}
	args := []string{"test", "-C", ch.Dir, "-lock=" + ch.Previous}
	runFlag := "-run=Test(" + strings.Join(fixed, "|") + ")$"
	p.printf("%s\n", p.Bold("$ go "+strings.Join(args, " ")+" \\\n    '"+runFlag+"'"))

	output, status, err := r.Exec(p.testEnv(), "go", append(args, runFlag)...)
	if err != nil {
		return err
	}
	p.printf("%s\n", output)
	result := testResult{passed: status == 0, output: output}
	switch {
	case result.passed:
		return fmt.Errorf("lock %s unexpectedly passes chapter %s's tests", ch.Previous, ch.Number)
	case len(result.failed()) == 0:
		return errors.New("the tests did not run")
	case result.panicked():
		return errors.New("the tests panicked")
	}
	summary := fmt.Sprintf("As expected, lock %s fails chapter %s's tests at the steps marked >>.",
		ch.Previous, ch.Number)
	p.printf("%s", p.Bold(term.Wrap(summary, "")))
	return nil
}

// runPassingTests runs go test and returns its output. If a test fails, it prints the output.
func runPassingTests(r *repo.Repo, p *printer, args ...string) (string, error) {
	erase := progress("compiling and running the tests ...")
	output, status, err := r.Exec(p.testEnv(), "go", append([]string{"test", "-vet=off"}, args...)...)
	erase()
	if status != 0 {
		p.printf("%s", output)
		return "", ErrReported
	}
	return output, err
}

var statusLine = regexp.MustCompile(
	`(?m)^(=== | *--- (PASS|SKIP): |PASS$|ok  |testing: warning|    \w+\.go:\d+: ).*\n?`)

// stripTestStatus keeps only what passing tests printed themselves.
func stripTestStatus(output string) string {
	return strings.TrimSpace(statusLine.ReplaceAllString(output, ""))
}

// runInteractive runs a command that is connected to the terminal and reports its own errors.
func runInteractive(r *repo.Repo, p *printer, name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Dir = r.Root
	cmd.Stdin = os.Stdin
	cmd.Stdout = p.Writer
	cmd.Stderr = os.Stderr
	err := cmd.Run()
	if errors.As(err, new(*exec.ExitError)) {
		return ErrReported
	}
	return err
}
