package main

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

// arguments are a command's values. A reader names them, as in "mutate CH=03 N=1", and the Makefile
// passes them by position, as in "mutate 03 1".
type arguments struct {
	variables  map[string]string
	positional []string
}

var assignment = regexp.MustCompile(`^\w+=`)

// parse splits a command line. As with make, variables may come before the command's name.
func parse(argv []string) (name string, args arguments) {
	args.variables = map[string]string{}
	var others []string
	for _, arg := range argv {
		if assignment.MatchString(arg) {
			variable, value, _ := strings.Cut(arg, "=")
			args.variables[variable] = value
		} else {
			others = append(others, arg)
		}
	}
	if len(others) == 0 {
		return defaultCommand, args
	}
	args.positional = others[1:]
	return others[0], args
}

// check rejects a misspelled variable, and a value that a stray space splits from its variable.
// Ignoring either could copy a lock with the wrong key prefix.
func (a arguments) check(known []string) error {
	for _, name := range slices.Sorted(maps.Keys(a.variables)) {
		if len(known) == 0 {
			return fmt.Errorf("unknown variable %s; this command takes none", name)
		}
		if !slices.Contains(known, name) {
			return fmt.Errorf("unknown variable %s; choose from %s", name, strings.Join(known, ", "))
		}
	}
	if len(a.variables) > 0 && len(a.positional) > 0 {
		return fmt.Errorf("unexpected %q: write NAME=VALUE, in double quotes if it contains a space",
			a.positional[0])
	}
	return nil
}

// value returns the argument with that name or position, or "" if it was omitted.
func (a arguments) value(name string, position int) string {
	if position < len(a.positional) {
		return a.positional[position]
	}
	return a.variables[name]
}

// chapters returns the arguments of a command that takes only chapters by position.
func (a arguments) chapters() []string {
	if len(a.positional) > 0 {
		return a.positional
	}
	return strings.Fields(a.variables["CH"])
}

// lookup returns a variable that has no position. Make passes those in the environment.
func (a arguments) lookup(name string) (value string, set bool) {
	if value, set := a.variables[name]; set {
		return value, true
	}
	return os.LookupEnv(name)
}

// forced reports whether FORCE=1 was given, which allows a command to replace files.
func (a arguments) forced() bool {
	force, _ := a.lookup("FORCE")
	return force == "1"
}
