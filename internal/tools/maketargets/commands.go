package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/chapterdiff"
	"example.com/redislock/internal/tools/copylock"
	"example.com/redislock/internal/tools/doccheck"
	"example.com/redislock/internal/tools/docgen"
	"example.com/redislock/internal/tools/exercise"
	"example.com/redislock/internal/tools/mutation"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/runscenarios"
)

type command struct {
	name     string
	args     string
	summary  string
	openRepo func() (*repo.Repo, error)
	run      func(r *repo.Repo, args []string) error
}

// commands lists what this program can do. Most make targets call the command of the same name.
var commands = []command{
	{"pages", "[PAGE...]", "rewrite the generated blocks (the default)", checkout, updatePages},
	{"-check", "[PAGE...]", "report outdated blocks and broken references", checkout, checkPages},
	{"tour", "[NN...]", "print the chapters' recorded timelines", anySource, showTour},
	{"story", "NN", "run a chapter's scenarios and print the timelines", checkout, runScenarios},
	{"break", "NN", "run a chapter's scenarios with the previous lock", checkout, runPreviousLock},
	{"diff", "NN", "show what a chapter changes in the lock", checkout, showDiff},
	{"explore", "", "find each lock's shortest unsafe interleaving", checkout, explore},
	{"mutate", "[NN [N]]", "check that tests catch mutations (alias: breakit)", checkout, mutate},
	{"exercise", "NN", "create a file with functions for you to write", checkoutOrCopy, startExercise},
	{"try", "NN", "test your solution to an exercise", checkout, trySolution},
	{"solution", "NN", "compare your solution with the reference", checkout, compareSolution},
	{"exercises", "[NN]", "check the exercises themselves", checkout, checkExercises},
	{"copy", "", "copy the repository out of Go's module cache", anySource, copyRepo},
	{"copylock", "NN DEST [PKG]", "copy a chapter's lock.go (make copy)", anySource, copyLock},
	{"lift", "NN DEST [PKG [WITH]]", "copy a production lock", anySource, liftLock},
}

func updatePages(r *repo.Repo, pages []string) error {
	return docgen.Update(r, pages, os.Stdout)
}

func checkPages(r *repo.Repo, pages []string) error {
	return errors.Join(docgen.Check(r, pages, os.Stdout), doccheck.Check(r.Root, pages...))
}

func showTour(r *repo.Repo, chapters []string) error {
	return runscenarios.Tour(r, chapters, os.Stdout)
}

func runScenarios(r *repo.Repo, args []string) error {
	ch, err := oneChapter(r, args, "make 03")
	if err != nil {
		return err
	}
	return runscenarios.RunWithOwnLock(r, ch, os.Stdout, term.Stdout)
}

func runPreviousLock(r *repo.Repo, args []string) error {
	ch, err := oneChapter(r, args, "make break CH=03")
	if err != nil {
		return err
	}
	return runscenarios.RunWithPreviousLock(r, ch, os.Stdout, term.Stdout)
}

func showDiff(r *repo.Repo, args []string) error {
	ch, err := oneChapter(r, args, "make diff CH=03")
	if err != nil {
		return err
	}
	if ch.Dir == r.Chapters[0].Dir {
		return fmt.Errorf("chapter %s has no previous lock. Try: make diff CH=02", ch.Number)
	}
	d, ok := repo.DerivationOf(ch.Dir)
	if !ok {
		return fmt.Errorf("add %s to internal/tools/repo/lineage.go", ch.Dir)
	}
	signal.Ignore(syscall.SIGPIPE) // Quitting the pager early is not a failure.
	return chapterdiff.Show(r, d, os.Stdout, term.Stdout)
}

func explore(r *repo.Repo, _ []string) error {
	return runscenarios.Explore(r, os.Stdout, term.Stdout)
}

// mutate checks the mutations of all chapters or of one, or shows a single mutation in detail.
func mutate(r *repo.Repo, args []string) error {
	chapter, number := arg(args, 0), arg(args, 1)
	if chapter == "" && number == "" {
		return checkMutations(r, r.Chapters...)
	}
	ch, err := oneChapter(r, []string{chapter}, "make mutate CH=03 N=1")
	if err != nil {
		return err
	}
	if number == "" {
		return checkMutations(r, ch)
	}
	n, _ := strconv.Atoi(number) // Show rejects 0 and names the valid numbers.
	return mutation.Show(r, ch, n, os.Stdout, term.Stdout)
}

func checkMutations(r *repo.Repo, chapters ...repo.Chapter) error {
	var errs []error
	for _, ch := range chapters {
		errs = append(errs, mutation.Check(r, ch, os.Stdout))
	}
	return errors.Join(errs...)
}

func startExercise(r *repo.Repo, args []string) error {
	e, err := oneExercise(r, args, "make exercise CH=03")
	if err != nil {
		return err
	}
	return e.Start(os.Stdout, forced())
}

func trySolution(r *repo.Repo, args []string) error {
	e, err := oneExercise(r, args, "make try CH=03")
	if err != nil {
		return err
	}
	return e.Try(os.Stdout, term.Stdout)
}

func compareSolution(r *repo.Repo, args []string) error {
	e, err := oneExercise(r, args, "make solution CH=03")
	if err != nil {
		return err
	}
	return e.Compare(os.Stdout, term.Stdout)
}

func checkExercises(r *repo.Repo, chapters []string) error {
	return exercise.CheckJudges(r, chapters, os.Stdout)
}

func copyRepo(r *repo.Repo, _ []string) error {
	_, err := copyAndAnnounce(r)
	return err
}

func copyLock(r *repo.Repo, args []string) error {
	return copylock.Copy(r, copyOptions(args), os.Stdout)
}

func liftLock(r *repo.Repo, args []string) error {
	return copylock.Lift(r, copyOptions(args), os.Stdout)
}

func copyOptions(args []string) copylock.Options {
	opts := copylock.Options{
		Lock:    arg(args, 0),
		Dest:    arg(args, 1),
		Package: arg(args, 2),
		With:    arg(args, 3),
		Force:   forced(),
	}
	if prefix, set := os.LookupEnv("KEY_PREFIX"); set {
		opts.KeyPrefix = &prefix
	}
	return opts
}

// arg returns args[i]. An omitted argument is empty, as when make passes it.
func arg(args []string, i int) string {
	if i >= len(args) {
		return ""
	}
	return args[i]
}

// forced reports whether make was given FORCE=1, which allows a command to replace files.
func forced() bool { return os.Getenv("FORCE") == "1" }

// oneChapter returns the single chapter that args names. Its errors suggest the example command.
func oneChapter(r *repo.Repo, args []string, example string) (repo.Chapter, error) {
	if len(args) != 1 || args[0] == "" {
		return repo.Chapter{}, errors.New("name one chapter. For example: " + example)
	}
	ch, err := r.Chapter(args[0])
	if err != nil {
		return repo.Chapter{}, fmt.Errorf("%w. For example: %s", err, example)
	}
	return ch, nil
}

func oneExercise(r *repo.Repo, args []string, example string) (*exercise.Exercise, error) {
	ch, err := oneChapter(r, args, example)
	if err != nil {
		return nil, err
	}
	return exercise.Load(r, ch.Number)
}
