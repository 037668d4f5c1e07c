package story

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/term"
)

// goldenFile holds a package's timelines, so that a change in a lock's behaviour shows up in a
// diff, and "make tour" can print them without compiling anything.
//
// Each scenario has an entry that starts with its "$ go test" command. The limits come last, below
// a heading. The whole file is generated: to rebuild it, delete it and run go test -accept.
const goldenFile = "testdata/timelines.txt"

var limitsHeading = "── Limits " + strings.Repeat("─", 70) + "\n\n"

var endOfEntry = regexp.MustCompile(`(?m)^\$ go test |^── Limits |\z`)

var acceptFlag = flag.Bool("accept", false, "write the current timelines to "+goldenFile)

// checkGolden compares a section with its entry in the golden file, or updates it with -accept.
// It is skipped with -short, because a modified lock can be correct with other commands.
func checkGolden(t *testing.T, packageDir string, s section) {
	t.Helper()
	if t.Failed() || testing.Short() {
		return
	}
	data, err := os.ReadFile(goldenFile)
	if !errors.Is(err, fs.ErrNotExist) {
		require.NoError(t, err)
	}
	golden := strings.ReplaceAll(string(data), "\r\n", "\n")

	command := fmt.Sprintf("$ go test ./%s -run %s\n", packageDir, s.test)
	entry := command + "\n" + term.Plain(s.String()) + "\n"
	if !*acceptFlag {
		assert.Equal(t, findEntry(golden, command), entry,
			"%s is out of date. If the change is intended, run: go test ./%s -accept",
			goldenFile, packageDir)
		return
	}
	updated := withEntry(golden, command, entry, s.limit)
	require.NoError(t, os.MkdirAll(filepath.Dir(goldenFile), 0o755))
	require.NoError(t, os.WriteFile(goldenFile, []byte(updated), 0o644))
}

// findEntry returns the entry that starts with command, or "".
func findEntry(golden, command string) string {
	_, rest, found := strings.Cut(golden, command)
	if !found {
		return ""
	}
	end := endOfEntry.FindStringIndex(rest)[0]
	return command + rest[:end]
}

// withEntry replaces the entry that starts with command. It adds a new entry after the others of
// its kind.
func withEntry(golden, command, entry string, limit bool) string {
	if old := findEntry(golden, command); old != "" {
		return strings.Replace(golden, old, entry, 1)
	}
	fixes, limits, _ := strings.Cut(golden, limitsHeading)
	if limit {
		limits += entry
	} else {
		fixes += entry
	}
	if limits == "" {
		return fixes
	}
	return fixes + limitsHeading + limits
}
