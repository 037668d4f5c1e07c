package copylock

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

var conflictMarker = regexp.MustCompile(`(?m)^(<{7}|\|{7}|>{7}) `)

// updateLabel names an update in the markers of its conflicts.
func updateLabel(update string) string { return "update with checksum " + checksum(update)[:8] }

// hasConflictWith reports whether merging this update left a conflict that is still in the text.
func hasConflictWith(text, update string) bool {
	return strings.Contains(text, ">>>>>>> "+updateLabel(update))
}

// merge applies the changes from original to update to the user's text, and marks any conflicts.
func merge(yours, original, update string) (string, error) {
	dir, err := os.MkdirTemp("", "merge")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)

	label := updateLabel(update) // git labels each side with its file's name.
	files := gosource.Files{"yours": yours, "original": original, label: update}
	if err := files.Write(dir); err != nil {
		return "", err
	}
	cmd := exec.Command("git", "merge-file", "--diff3", "yours", "original", label)
	cmd.Dir = dir
	output, err := cmd.CombinedOutput()
	if conflicts := cmd.ProcessState.ExitCode(); conflicts < 0 || conflicts > 127 {
		return "", fmt.Errorf("git merge-file: %w: %s", err, output)
	}
	return gosource.ReadText(filepath.Join(dir, "yours"))
}
