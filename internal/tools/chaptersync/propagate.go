package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// propagate copies shared code from the lock in dir to its neighbours, and on from there.
func propagate(files []filePair, dir, recorded string) error {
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
		changed, err := copyShared(f, dir, target, recorded)
		if err != nil {
			return err
		}
		if !changed {
			continue
		}
		sameName := slices.DeleteFunc(slices.Clone(files), func(other filePair) bool {
			return other.name != f.name
		})
		if err := propagate(sameName, target, recorded); err != nil {
			return err
		}
	}
	return nil
}

// copyShared copies a whole file or, if its versions are meant to differ, the declarations that
// are not. It reports whether the target changed.
func copyShared(f filePair, fromDir, toDir, recorded string) (bool, error) {
	from, fromErr := parseFile(fromDir, f.name)
	to, toErr := parseFile(toDir, f.name)
	if err := errors.Join(fromErr, toErr); err != nil {
		return false, err
	}

	body := from.body
	if strings.Contains(recorded, f.heading()) {
		body = to.body
		for name, old := range to.decls {
			text, ok := from.decls[name]
			if ok && !strings.Contains(recorded, f.declHeading(name)) {
				body = strings.Replace(body, old, text, 1)
			}
		}
	}
	if body == to.body {
		return false, nil
	}
	fmt.Println("updated", to.path)
	return true, os.WriteFile(to.path, []byte(to.header+body), 0o644)
}
