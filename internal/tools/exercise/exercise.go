// Package exercise implements make exercise, make try and make solution.
//
// An exercise is a chapter's lock.go with the chapter's idea left to write, and lock.go is its
// reference solution. It is defined by:
//
//   - chapters/NN/skeleton.txt, which names the declarations to blank. skeleton.go has its format.
//   - chapters/NN/exercise.txt, Markdown paragraphs: first the task, then the hints.
//   - chapters/NN/solution.txt, if the exercise is simpler than lock.go: functions that replace
//     the chapter's in the reference solution.
//   - judge/chapterNN.go, with a type LockNN that has a field for each function, and a requirements
//     method that tests their behaviour. judge/judge_test.go lists it with the chapter's functions.
//   - chapters/NN/testdata/alternative.go, the same functions written in another correct way.
//   - The entry "NN" in mistakes_test.go: wrong solutions, written as edits to the reference.
//
// "go run ./internal/tools/maketargets exercises" tests the judges in turn. Each must accept the
// alternative solution and reject every wrong one.
//
// If the reader starts goroutines, list the chapter in race.go.
package exercise

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

const (
	packageDir = "internal/tools/exercise"
	lockFile   = "lock.go"
	testFile   = "requirements_test.go"
)

// Exercise is the exercise of one chapter.
type Exercise struct {
	repo       *repo.Repo
	number     string         // "03"
	chapterDir string         // "03-safe-release"
	workDir    string         // where the reader writes; git and "go test ./..." ignore it
	reference  gosource.Files // the chapter's files that have something left to write
	outline    outline
	task       string
	hints      []string
}

// Load reads the exercise of the chapter with a number such as "03" or "3".
func Load(r *repo.Repo, number string) (*Exercise, error) {
	ch, err := r.Chapter(number)
	if err != nil {
		return nil, err
	}
	e := &Exercise{repo: r, number: ch.Number, chapterDir: ch.Dir}
	e.workDir = workRoot(r) + "/" + ch.Dir
	if err := e.loadText(); err != nil {
		return nil, err
	}
	if err := e.loadCode(); err != nil {
		return nil, fmt.Errorf("%s: %w", e.dataFile("skeleton.txt"), err)
	}
	if err := e.loadSolution(); err != nil {
		return nil, fmt.Errorf("%s: %w", e.dataFile("solution.txt"), err)
	}
	return e, nil
}

func (e *Exercise) loadText() error {
	name := e.dataFile("exercise.txt")
	text, err := gosource.ReadText(e.repo.Path(name))
	if err != nil {
		return fmt.Errorf("chapter %s has no exercise: %w", e.number, err)
	}
	parts := paragraphs(text)
	if len(parts) < 2 {
		return fmt.Errorf("%s needs a task and hints, separated by blank lines", name)
	}
	e.task = parts[0]
	e.hints = parts[1:]
	return nil
}

// loadCode reads the outline, and the chapter's files that contain the declarations it names.
func (e *Exercise) loadCode() error {
	text, err := gosource.ReadText(e.repo.Path(e.dataFile("skeleton.txt")))
	if err != nil {
		return err
	}
	e.outline, err = parseOutline(text)
	if err != nil {
		return err
	}
	code, err := gosource.ReadPackage(e.repo.Path(e.chapterDir))
	if err != nil {
		return err
	}
	e.reference = gosource.Files{}
	for _, name := range e.outline.names() {
		decl, err := code.Find(name)
		if err != nil {
			return err
		}
		e.reference[decl.File] = decl.FileText
	}
	return nil
}

// loadSolution applies solution.txt, if there is one, to the reference solution.
func (e *Exercise) loadSolution() error {
	text, err := gosource.ReadText(e.repo.Path(e.dataFile("solution.txt")))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	replacements, err := gosource.Files{"solution.txt": "package solution\n" + text}.Decls()
	if err != nil {
		return err
	}
	for _, replacement := range replacements {
		old, err := e.reference.Find(replacement.Name)
		if err != nil {
			return err
		}
		text := old.FileText[:old.DocStart] + replacement.WithDoc() + old.FileText[old.End:]
		if e.reference[old.File], err = tidy(text); err != nil {
			return err
		}
	}
	return nil
}

var trailingSpace = regexp.MustCompile(`(?m)[ \t]+$`)

func paragraphs(text string) []string {
	text = trailingSpace.ReplaceAllString(text, "")
	return strings.Split(strings.TrimSpace(text), "\n\n")
}

func (e *Exercise) dataFile(name string) string {
	return packageDir + "/chapters/" + e.number + "/" + name
}

// Markdown returns the exercise's section of the chapter's page. It is the same in every clone, so
// it names the default folder.
func (e *Exercise) Markdown() string {
	files := strings.Join(e.reference.Names(), "` and `")
	var out strings.Builder
	fmt.Fprintf(&out, "**Write it yourself.** %s\n\n", e.task)
	fmt.Fprintf(&out, "```sh\nmake exercise CH=%s\n```\n\n", e.number)
	fmt.Fprintf(&out, "1. Complete `%s/%s/%s`.\n", defaultWorkRoot, e.chapterDir, files)
	fmt.Fprintf(&out, "2. `make try CH=%s` tests your code.\n", e.number)
	fmt.Fprintf(&out, "3. `make solution CH=%s` compares it with the reference solution.\n", e.number)
	for i, hint := range e.hints {
		fmt.Fprintf(&out, "\n<details><summary>Hint %d</summary>\n\n%s\n\n</details>\n", i+1, hint)
	}
	return out.String()
}
