package exercise

import (
	"fmt"
	"io"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/textdiff"
)

// Compare prints a diff from the reader's files, concatenated, to the reference solution.
func (e *Exercise) Compare(out io.Writer, pen term.Pen) error {
	code, err := e.readSolution()
	if err != nil {
		return err
	}
	yours := textdiff.Side{Name: e.workDir}
	for _, name := range code.Names() {
		yours.Text += code[name]
	}
	changes := textdiff.Unified(yours, textdiff.Side{Name: e.dataFile(solutionFile), Text: e.reference})
	if changes == "" {
		fmt.Fprintln(out, "Your solution is identical to the reference solution.")
		return nil
	}
	textdiff.Render(out, changes, pen)
	return nil
}
