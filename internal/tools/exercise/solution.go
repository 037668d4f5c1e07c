package exercise

import (
	"fmt"
	"io"
	"strings"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/textdiff"
)

// Compare prints a diff from the reader's files to the chapter's.
func (e *Exercise) Compare(out io.Writer, pen term.Pen) error {
	code, err := e.readSolution()
	if err != nil {
		return err
	}
	if isStandalone(code) {
		return e.showAnswer(out)
	}
	changes := textdiff.Unified(concatenate(e.workDir, code), concatenate(e.chapterDir, e.reference))
	if changes == "" {
		fmt.Fprintln(out, "Your solution is identical to the reference solution.")
		return nil
	}
	textdiff.Render(out, changes, pen)
	return nil
}

// concatenate joins a directory's files, so that the reader may name and split them freely.
func concatenate(dir string, files gosource.Files) textdiff.Side {
	side := textdiff.Side{Name: inDir(dir, files)}
	for _, name := range files.Names() {
		side.Text += files[name]
	}
	return side
}

// inDir names files for the reader, as in "07-failover-demo/lock.go and storage.go".
func inDir(dir string, files gosource.Files) string {
	return dir + "/" + strings.Join(files.Names(), " and ")
}
