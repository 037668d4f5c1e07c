// Package exercise implements make exercise, make try and make solution.
//
// An exercise is a single file with a few functions to write. It consists of:
//
//   - chapters/NN/lock.go, the reference solution. Its exported functions, without their bodies,
//     are the reader's skeleton, so their comments must state every requirement.
//   - chapters/NN/exercise.txt, Markdown paragraphs: first the task, then the hints.
//   - judge.ChapterNN, which has a field for each function and tests their behaviour.
//
// "go run ./internal/gen exercises" tests the judges in turn. Each must accept
// chapters/NN/testdata/alternative.go and reject the mistakes in mistakes_test.go.
package exercise

import (
	"fmt"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

const (
	packageDir   = "internal/tools/exercise"
	solutionFile = "lock.go"
	testFile     = "requirements_test.go"
)

// Exercise is the exercise of one chapter.
type Exercise struct {
	repo      *repo.Repo
	number    string // "03"
	page      string // the chapter's README
	workDir   string // where the reader writes; git and "go test ./..." ignore it
	reference string // source of the reference solution
	task      string
	hints     []string
}

// Load reads the exercise of the chapter with a number such as "03" or "3".
func Load(r *repo.Repo, number string) (*Exercise, error) {
	ch, err := r.Chapter(number)
	if err != nil {
		return nil, err
	}
	e := &Exercise{
		repo:    r,
		number:  ch.Number,
		page:    ch.Dir + "/README.md",
		workDir: "_exercise/" + ch.Dir,
	}
	e.reference, err = gosource.ReadText(r.Path(e.dataFile(solutionFile)))
	if err != nil {
		return nil, fmt.Errorf("chapter %s has no exercise: %w", ch.Number, err)
	}
	textFile := e.dataFile("exercise.txt")
	text, err := gosource.ReadText(r.Path(textFile))
	if err != nil {
		return nil, err
	}
	paragraphs := strings.Split(strings.TrimSpace(text), "\n\n")
	if len(paragraphs) < 2 {
		return nil, fmt.Errorf("%s needs a task and hints, separated by blank lines", textFile)
	}
	e.task = paragraphs[0]
	e.hints = paragraphs[1:]
	return e, nil
}

func (e *Exercise) dataFile(name string) string {
	return packageDir + "/chapters/" + e.number + "/" + name
}

// Markdown returns the exercise's section of the chapter's page.
func (e *Exercise) Markdown() string {
	var out strings.Builder
	fmt.Fprintf(&out, "**Write it yourself.** %s\n\n```sh\n", e.task)
	fmt.Fprintf(&out, "make exercise CH=%s  # create %s/%s\n", e.number, e.workDir, solutionFile)
	fmt.Fprintf(&out, "make try CH=%s       # test it against the requirements\n", e.number)
	fmt.Fprintf(&out, "make solution CH=%s  # compare it with the reference solution\n", e.number)
	fmt.Fprint(&out, "```\n")
	for i, hint := range e.hints {
		fmt.Fprintf(&out, "\n<details><summary>Hint %d</summary>\n\n%s\n\n</details>\n", i+1, hint)
	}
	return out.String()
}
