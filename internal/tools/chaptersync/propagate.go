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

// propagate copies shared code from the lock in dir to its neighbours, and on from there. The
// copying began at the lock in origin. With keepEdits, it skips files that are not committed.
func propagate(files []filePair, origin, dir, recorded string, keepEdits bool) error {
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
		file, body, err := syncedBody(f, origin, dir, target, recorded)
		if err != nil {
			return err
		}
		upToDate := body == file.body
		if !upToDate {
			if keepEdits && !isCommitted(file.path) {
				fmt.Printf("skipped %s: it is not committed\n", file.path)
				continue
			}
			if err := os.WriteFile(file.path, []byte(file.header+body), 0o644); err != nil {
				return err
			}
			fmt.Println("updated", file.path)
		}

		// Behind a lock that is up to date, a file that differs may lack the change, or may have
		// an edit of its own. So continue, but overwrite only what git can restore.
		remaining := slices.DeleteFunc(slices.Clone(files), func(other filePair) bool {
			return other == f || other.name != f.name
		})
		err = propagate(remaining, origin, target, recorded, keepEdits || upToDate)
		if err != nil {
			return err
		}
	}
	return nil
}

// syncedBody returns a pair's file in toDir, and its body with the shared code of the other file.
func syncedBody(
	f filePair, originDir, fromDir, toDir, recorded string,
) (sourceFile, string, error) {
	origin, originErr := parseFile(originDir, f.name)
	from, fromErr := parseFile(fromDir, f.name)
	to, toErr := parseFile(toDir, f.name)
	if err := cmp.Or(originErr, fromErr, toErr); err != nil {
		return sourceFile{}, "", err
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

	if wholeFile {
		return to, from.body, nil
	}
	return to, replaceDecls(to, shared), nil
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
