package main

import (
	"errors"
	"io"
	"slices"
	"strings"
)

// propagate copies shared code from the lock in dir to its neighbours, and on from there.
func propagate(files []filePair, dir, recorded string, out io.Writer) error {
	for _, f := range files {
		var target string
		switch dir {
		case f.base:
			target = f.derived
		case f.derived:
			target = f.base
		default:
			continue
		}
		from, fromErr := parseFile(dir, f.name)
		to, toErr := parseFile(target, f.name)
		if err := errors.Join(fromErr, toErr); err != nil {
			return err
		}
		if body := syncedBody(f, from, to, recorded); body != to.body {
			if err := overwrite(to.path, to.header+body, out); err != nil {
				return err
			}
		}

		remaining := slices.DeleteFunc(slices.Clone(files), func(other filePair) bool {
			return other == f || other.name != f.name
		})
		if err := propagate(remaining, target, recorded, out); err != nil {
			return err
		}
	}
	return nil
}

// syncedBody returns the body of one file of a pair, with the shared code of the other.
func syncedBody(f filePair, from, to sourceFile, recorded string) string {
	if !strings.Contains(recorded, f.heading()) {
		return from.body
	}
	body := to.body
	for name, old := range to.decls {
		text, inBoth := from.decls[name]
		if inBoth && !strings.Contains(recorded, f.declHeading(name)) {
			body = strings.Replace(body, old, text, 1)
		}
	}
	return body
}
