// Package experiment implements the commands that let a reader study a lock: running scenarios,
// comparing chapters and mutating a lock.
//
// No command changes a chapter's files. Modified locks are compiled with go test -overlay.
package experiment

import (
	"errors"
	"fmt"
	"os"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/repo"
)

var (
	// ErrReported means that a command failed and has already printed why.
	ErrReported = errors.New("failed")

	// ErrUnknownCommand is returned by Run for a command that it does not implement.
	ErrUnknownCommand = errors.New("unknown command")
)

// chapterCommands take exactly one chapter.
var chapterCommands = map[string]func(*repo.Repo, repo.Chapter, *printer) error{
	"story": runScenarios,
	"break": runPreviousLock,
	"diff":  showDiff,
}

// otherCommands parse their own arguments.
var otherCommands = map[string]func(*repo.Repo, []string, *printer) error{
	"tour":    showTour,
	"explore": runExplorations,
	"mutate":  runMutations,
	"breakit": runMutations,
}

// Run executes a command and prints its result to standard output.
func Run(r *repo.Repo, command string, args []string) error {
	p := &printer{Writer: os.Stdout, Pen: term.Stdout}
	if run, ok := otherCommands[command]; ok {
		return run(r, args, p)
	}
	run, ok := chapterCommands[command]
	if !ok {
		return fmt.Errorf("%w %q", ErrUnknownCommand, command)
	}
	ch, err := chapterArg(r, command, args)
	if err != nil {
		return err
	}
	return run(r, ch, p)
}

// chapterArg returns the single chapter that args names.
func chapterArg(r *repo.Repo, command string, args []string) (repo.Chapter, error) {
	example := "make " + command + " CH=03"
	if command == "story" {
		example = "make 03"
	}
	if len(args) != 1 {
		return repo.Chapter{}, fmt.Errorf("%s needs one chapter. For example: %s", command, example)
	}
	ch, err := r.Chapter(args[0])
	if err != nil {
		return repo.Chapter{}, fmt.Errorf("%w. For example: %s", err, example)
	}
	return ch, nil
}
