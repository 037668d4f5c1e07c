// Package runscenarios implements the reader's commands that print timelines. A scenario is a test
// that plays out one failure, and its timeline shows step by step what each client did. Every
// chapter keeps a copy of its timelines in testdata/timelines.txt.
package runscenarios

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
)

// ErrReported means that a command failed and has already printed why.
var ErrReported = errors.New("failed")

// Tour implements make tour. It prints the saved timelines of the given chapters, or of all.
func Tour(r *repo.Repo, chapters []string, out io.Writer) error {
	if _, err := exec.LookPath("sh"); err != nil {
		return plainTour(r, chapters, out)
	}
	const script = "internal/tools/runscenarios/tour.sh"
	cmd := exec.Command("sh", append([]string{script}, chapters...)...)
	cmd.Dir = r.Root
	cmd.Stdin = os.Stdin
	cmd.Stdout = out
	cmd.Stderr = os.Stderr
	err := cmd.Run()
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return ErrReported
	}
	return err
}

// plainTour is the tour for a system without sh. It has no colours and no paging.
func plainTour(r *repo.Repo, chapters []string, out io.Writer) error {
	if len(chapters) == 0 {
		for _, ch := range r.Chapters {
			chapters = append(chapters, ch.Number)
		}
	}
	for _, number := range chapters {
		ch, err := r.Chapter(number)
		if err != nil {
			return err
		}
		timelines, err := os.ReadFile(r.Path(ch.Dir + "/testdata/timelines.txt"))
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "Chapter %s\n\n%s", ch.Dir, timelines)
	}
	return nil
}

// RunWithOwnLock implements make 01, make 02 and so on. It runs a chapter's tests, which check that
// its scenarios still produce their saved timelines, and prints those.
func RunWithOwnLock(r *repo.Repo, ch repo.Chapter, out io.Writer, pen term.Pen) error {
	if _, err := runPassingTests(r, out, pen, "./"+ch.Dir); err != nil {
		return err
	}
	return Tour(r, []string{ch.Number}, out)
}

// RunWithPreviousLock implements make break. It runs the scenarios that a chapter fixes against the
// previous chapter's lock, and succeeds only if they fail.
func RunWithPreviousLock(r *repo.Repo, ch repo.Chapter, out io.Writer, pen term.Pen) error {
	var fixed []string
	for _, s := range ch.Scenarios {
		if !s.KnownLimit {
			fixed = append(fixed, strings.TrimPrefix(s.Test, "Test"))
		}
	}
	lockFlag := "-lock=" + ch.Previous
	runFlag := "-run=Test(" + strings.Join(fixed, "|") + ")$" // short, because the reader sees it
	command := fmt.Sprintf("$ go test -C %s %s \\\n    '%s'", ch.Dir, lockFlag, runFlag)
	fmt.Fprintln(out, pen.Bold(command))

	result, err := gotest.Run(r, testEnv(pen), "-C", ch.Dir, lockFlag, runFlag)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, result.Output)
	switch {
	case result.Passed:
		return fmt.Errorf("lock %s unexpectedly passes chapter %s's tests", ch.Previous, ch.Number)
	case len(result.FailedTests()) == 0:
		return errors.New("the tests did not run")
	case result.Panicked():
		return errors.New("the tests panicked")
	}
	summary := fmt.Sprintf("As expected, lock %s fails chapter %s's tests at the steps marked >>.",
		ch.Previous, ch.Number)
	fmt.Fprint(out, pen.Bold(term.Wrap(summary, "")))
	return nil
}

// Explore implements make explore. It prints the shortest unsafe interleaving that the model
// checker finds for each chapter, by running the corner cases with "Explore" in their names.
func Explore(r *repo.Repo, out io.Writer, pen term.Pen) error {
	const chapterPackages = "./internal/tests/cornercases/0..." // 01-naive-setnx and so on
	output, err := runPassingTests(r, out, pen,
		"-count=1", "-v", "-run=Explore", "-skip=/production", chapterPackages)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, stripTestStatus(output))
	return nil
}

// runPassingTests runs go test and returns its output. If a test fails, it prints the output.
func runPassingTests(r *repo.Repo, out io.Writer, pen term.Pen, args ...string) (string, error) {
	erase := term.Progress("compiling and running the tests ...")
	result, err := gotest.Run(r, testEnv(pen), args...)
	erase()
	if err != nil {
		return "", err
	}
	if !result.Passed {
		fmt.Fprint(out, result.Output)
		return "", ErrReported
	}
	return result.Output, nil
}

// testEnv returns the environment for tests whose output is captured and then printed with pen.
func testEnv(pen term.Pen) []string {
	if pen == term.Colour {
		return append(os.Environ(), "REDISLOCK_COLOUR=1")
	}
	return os.Environ()
}

// statusLine matches what go test -v adds: "=== RUN", "--- PASS", "ok", and the lines of t.Log.
var statusLine = regexp.MustCompile(
	`(?m)^(=== | *--- (PASS|SKIP): |PASS$|ok  |testing: warning|    \w+\.go:\d+: ).*\n?`)

// stripTestStatus keeps only what passing tests printed themselves.
func stripTestStatus(output string) string {
	return strings.TrimSpace(statusLine.ReplaceAllString(output, ""))
}
