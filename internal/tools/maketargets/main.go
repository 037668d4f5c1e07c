// Maketargets is the program behind most make targets. It parses the command line (commands.go) and
// leaves the work to the packages beside it.
//
// Run "go run ./internal/tools/maketargets help" for the list of commands.
package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/runscenarios"
)

const defaultCommand = "pages"

// aliases maps other spellings to the names of commands.
var aliases = map[string]string{"breakit": "mutate", "--check": "-check"}

func main() {
	err := withTempDir(func() error { return run(os.Args[1:]) })
	if err == nil {
		return
	}
	if !errors.Is(err, runscenarios.ErrReported) {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(1)
}

func run(args []string) error {
	name := defaultCommand
	if len(args) > 0 {
		name, args = args[0], args[1:]
	}
	if name == "help" || name == "-h" || name == "--help" {
		fmt.Println(usage())
		return nil
	}
	c, err := findCommand(name)
	if err != nil {
		return err
	}
	r, err := c.openRepo()
	if err != nil {
		return err
	}
	return c.run(r, args)
}

func findCommand(name string) (command, error) {
	i := slices.IndexFunc(commands, func(c command) bool {
		return c.name == name || c.name == aliases[name]
	})
	if i < 0 {
		return command{}, fmt.Errorf("unknown command %q\n\n%s", name, usage())
	}
	return commands[i], nil
}

func usage() string {
	lines := []string{"usage: go run ./internal/tools/maketargets [COMMAND]", ""}
	for _, c := range commands {
		lines = append(lines, fmt.Sprintf("  %-27s%s", c.name+" "+c.args, c.summary))
	}
	return strings.Join(lines, "\n")
}
