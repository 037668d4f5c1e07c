package main

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"os/exec"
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

// copyShared updates one file of a pair from the other.
func copyShared(f filePair, originDir, fromDir, toDir, recorded string) error {
	origin, originErr := parseFile(originDir, f.name)
	from, fromErr := parseFile(fromDir, f.name)
	to, toErr := parseFile(toDir, f.name)
	if err := cmp.Or(originErr, fromErr, toErr); err != nil {
		return err
	}

	shared := maps.Clone(from.decls)
	maps.DeleteFunc(shared, func(name, _ string) bool {
		return strings.Contains(recorded, f.declHeading(name))
	})
	wholeFile := !strings.Contains(recorded, f.heading())
	if from.body != origin.body && !isCommitted(to.path) {
		// Only the origin's own code may overwrite an edit that git cannot restore.
		maps.DeleteFunc(shared, func(name, text string) bool { return text != origin.decls[name] })
		wholeFile = false
	}

	body := from.body
	if !wholeFile {
		body = replaceDecls(to, shared)
	}
	if body == to.body {
		return nil
	}
	fmt.Println("updated", to.path)
	return os.WriteFile(to.path, []byte(to.header+body), 0o644)
}

// replaceDecls returns a file's body with new texts for its declarations. It adds none.
func replaceDecls(file sourceFile, texts map[string]string) string {
	body := file.body
	for name, old := range file.decls {
		if text, ok := texts[name]; ok {
			body = strings.Replace(body, old, text, 1)
		}
	}
	return body
}

// isCommitted reports whether git has the file as it is now.
func isCommitted(path string) bool {
	changes, err := exec.Command("git", "status", "--porcelain", "--ignored",
		"--untracked-files=all", "--", path).Output()
	return err == nil && len(changes) == 0
}
