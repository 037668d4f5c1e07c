package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"example.com/redislock/internal/harness/term"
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
	name      string
	variables string // those that it accepts, separated by spaces
	summary   string
	run       func(r *repo.Repo, args arguments) error
}

const copyVariables = "CH DEST PKG WITH KEY_PREFIX FORCE"

// commands lists what this program can do. Most make targets call the command of the same name.
var commands = []command{
	{"exercise", "CH FORCE", "write a chapter's fix yourself (CH=01)", startExercise},
	{"try", "CH", "test your solution to an exercise (CH=01)", trySolution},
	{"solution", "CH", "compare your solution with the reference (CH=01)", compareSolution},
	{"diff", "CH", "show what a chapter changes in the lock (CH=03)", showDiff},
	{"tour", "CH", "print the chapters' timelines (or only CH=03)", showTour},
	{"story", "CH", `run a chapter's tests (CH=03); "03" does the same`, runScenarios},
	{"break", "CH", "run its scenarios with the previous lock (CH=03)", runPreviousLock},
	{"mutate", "CH N", "watch tests catch bugs in a lock (CH=03 N=1)", mutate},
	{"explore", "", "find each lock's shortest unsafe interleaving", explore},
	{"copy", copyVariables, "copy a lock.go (CH=04 DEST=../shop/lock PKG=lock)", copyLock},
	{"lift", copyVariables, "copy a production lock instead", liftLock},
	{"test", "", "print the go command that runs the tests", suggestTest},
	{"play", "CH", "print the go command that starts the game", suggestPlay},
	{"run", "CH ADDRS TTL", "print the go command that holds a lock (CH=04)", suggestRun},
	{"demo", "", "print the go command that starts the demo", suggestDemo},
	{"pages", "", "rewrite the generated blocks (PAGE...); the default", updatePages},
	{"-check", "", "report outdated blocks and broken references (PAGE...)", checkPages},
	{"exercises", "CH", "check the exercises themselves", checkExercises},
}

func updatePages(r *repo.Repo, args arguments) error {
	return docgen.Update(r, args.positional, os.Stdout)
}

func checkPages(r *repo.Repo, args arguments) error {
	pages := args.positional
	return errors.Join(docgen.Check(r, pages, os.Stdout), doccheck.Check(r.Root, pages...))
}

func showTour(r *repo.Repo, args arguments) error {
	return runscenarios.Tour(r, args.chapters(), os.Stdout)
}

func runScenarios(r *repo.Repo, args arguments) error {
	ch, err := oneChapter(r, args.chapters(), "make 03")
	if err != nil {
		return err
	}
	return runscenarios.RunWithOwnLock(r, ch, os.Stdout, term.Stdout)
}

func runPreviousLock(r *repo.Repo, args arguments) error {
	ch, err := oneChapter(r, args.chapters(), "make break CH=03")
	if err != nil {
		return err
	}
	return runscenarios.RunWithPreviousLock(r, ch, os.Stdout, term.Stdout)
}

func showDiff(r *repo.Repo, args arguments) error {
	ch, err := oneChapter(r, args.chapters(), "make diff CH=03")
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

func explore(r *repo.Repo, _ arguments) error {
	return runscenarios.Explore(r, os.Stdout, term.Stdout)
}

// mutate checks the mutations of all chapters or of one, or shows a single mutation in detail.
func mutate(r *repo.Repo, args arguments) error {
	chapter, number := args.value("CH", 0), args.value("N", 1)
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

func startExercise(r *repo.Repo, args arguments) error {
	e, err := oneExercise(r, args, "make exercise CH=03")
	if err != nil {
		return err
	}
	return e.Start(os.Stdout, args.forced())
}

func trySolution(r *repo.Repo, args arguments) error {
	e, err := oneExercise(r, args, "make try CH=03")
	if err != nil {
		return err
	}
	return e.Try(os.Stdout, term.Stdout)
}

func compareSolution(r *repo.Repo, args arguments) error {
	e, err := oneExercise(r, args, "make solution CH=03")
	if err != nil {
		return err
	}
	return e.Compare(os.Stdout, term.Stdout)
}

func checkExercises(r *repo.Repo, args arguments) error {
	return exercise.CheckJudges(r, args.chapters(), os.Stdout)
}

func copyLock(r *repo.Repo, args arguments) error {
	return copylock.Copy(r, copyOptions(args), os.Stdout)
}

func liftLock(r *repo.Repo, args arguments) error {
	return copylock.Lift(r, copyOptions(args), os.Stdout)
}

func copyOptions(args arguments) copylock.Options {
	opts := copylock.Options{
		Lock:    args.value("CH", 0),
		Dest:    args.value("DEST", 1),
		Package: args.value("PKG", 2),
		With:    args.value("WITH", 3),
		Force:   args.forced(),
	}
	if prefix, set := args.lookup("KEY_PREFIX"); set {
		opts.KeyPrefix = &prefix
	}
	return opts
}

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

func oneExercise(r *repo.Repo, args arguments, example string) (*exercise.Exercise, error) {
	ch, err := oneChapter(r, args.chapters(), example)
	if err != nil {
		return nil, err
	}
	return exercise.Load(r, ch.Number)
}
