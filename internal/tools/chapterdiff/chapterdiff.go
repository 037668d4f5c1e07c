// Package chapterdiff implements make diff: it shows what a chapter changes in the lock.
package chapterdiff

import (
	"io"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/textdiff"
)

// Show prints a unified diff of a chapter's lock.go, and of any file beside it, against the chapter
// that it builds on.
func Show(r *repo.Repo, d repo.Derivation, out io.Writer, pen term.Pen) error {
	base, err := r.Lesson(d.Base)
	if err != nil {
		return err
	}
	code, err := r.Lesson(d.Dir)
	if err != nil {
		return err
	}
	for _, name := range code.Names() {
		before := textdiff.Side{Name: d.Base + "/" + name, Text: base[name]}
		if before.Text == "" {
			before.Name = "/dev/null"
		}
		after := textdiff.Side{Name: d.Dir + "/" + name, Text: code[name]}
		textdiff.Print(out, textdiff.Unified(before, after), pen)
	}
	return nil
}
