package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
)

// propagate copies shared code from the lock in dir to its neighbours, and on from there. The copying
// began at the lock in origin.
func propagate(files []filePair, origin, dir, recorded string) error {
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
		if err := copyShared(f, origin, dir, target, recorded); err != nil {
			return err
		}
		// Continue even if the target was up to date, because its neighbours may not be.
		remaining := slices.DeleteFunc(slices.Clone(files), func(other filePair) bool {
			return other == f || other.name != f.name
		})
		if err := propagate(remaining, origin, target, recorded); err != nil {
			return err
		}
	}
	return nil
}

// copyShared copies a whole file or, if its versions are meant to differ, the declarations that
// are not. It skips declarations that the origin lacks, so as not to undo an unrelated edit.
func copyShared(f filePair, originDir, fromDir, toDir, recorded string) error {
	origin, originErr := parseFile(originDir, f.name)
	from, fromErr := parseFile(fromDir, f.name)
	to, toErr := parseFile(toDir, f.name)
	if err := cmp.Or(originErr, fromErr, toErr); err != nil {
		return err
	}

	body := from.body
	if from.body != origin.body || strings.Contains(recorded, f.heading()) {
		body = to.body
		for name := range origin.decls {
			old, text := to.decls[name], from.decls[name]
			if old != "" && text != "" && !strings.Contains(recorded, f.declHeading(name)) {
				body = strings.Replace(body, old, text, 1)
			}
		}
	}
	if body == to.body {
		return nil
	}
	fmt.Println("updated", to.path)
	return os.WriteFile(to.path, []byte(to.header+body), 0o644)
}
