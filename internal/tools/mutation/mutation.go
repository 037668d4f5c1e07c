// Package mutation implements make mutate. It puts deliberate bugs into a chapter's production
// lock, or into its lock.go if it has none, and checks that the chapter's tests catch them.
//
// It never changes the chapter's files: a mutated lock is compiled with go test -overlay.
package mutation

import (
	"cmp"
	"fmt"
	"go/format"
	"regexp"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/textdiff"
)

// Mutation is a deliberate bug that a chapter's own tests must catch. A chapter lists its mutations
// in that lock's testdata/mutations.txt, one paragraph each:
//
//	in Hold.release
//	package internal/lockcore
//	- context.WithoutCancel(ctx)
//	+ ctx
//	fails TestUnlockAfterCancel
//	effect Unlock sends nothing, and the key stays until it expires.
type Mutation struct {
	Decl     string   // the declaration to change
	Dir      string   // of its package; the default is the chapter's lock
	Old, New []string // whole or partial lines, without indentation; no New deletes Old
	Fails    []string // tests or subtests that must fail, the most instructive first
	Effect   string
}

// Mutant is a file with a mutation applied.
type Mutant struct {
	File string
	Text string
	Diff string // the changed lines, with a little context
}

func listFile(ch repo.Chapter) string { return ch.CodeDir + "/testdata/mutations.txt" }

// List reads a chapter's mutations.
func List(r *repo.Repo, ch repo.Chapter) ([]Mutation, error) {
	required := []string{"in", "-", "fails", "effect"}
	entries, err := readEntries(r, listFile(ch), required, []string{"+", "package"})
	if err != nil {
		return nil, err
	}
	var mutations []Mutation
	for _, e := range entries {
		mutations = append(mutations, Mutation{
			Decl:   e.text("in"),
			Dir:    cmp.Or(e.text("package"), ch.CodeDir),
			Old:    e["-"],
			New:    e["+"],
			Fails:  strings.Fields(e.text("fails")),
			Effect: e.text("effect"),
		})
	}
	return mutations, nil
}

// mutate reads the mutation's package, and applies the mutation.
func (m Mutation) mutate(r *repo.Repo) (Mutant, error) {
	code, err := gosource.ReadPackage(r.Path(m.Dir))
	if err != nil {
		return Mutant{}, err
	}
	return m.Apply(code)
}

// Apply mutates a copy of one file of code. The old text must occur exactly once in the declaration.
func (m Mutation) Apply(code gosource.Files) (Mutant, error) {
	decl, err := code.Find(m.Decl)
	if err != nil {
		return Mutant{}, err
	}
	text := decl.String()
	matches := m.oldPattern().FindAllStringIndex(text, -1)
	if len(matches) != 1 {
		return Mutant{}, fmt.Errorf("%s contains %q %d times, want exactly once",
			m.Decl, strings.Join(m.Old, "\n"), len(matches))
	}
	before, after := text[:matches[0][0]], text[matches[0][1]:]
	replacement := strings.Join(m.New, "\n"+lastLineIndent(before))
	formatted, err := format.Source([]byte(decl.Replace(before + replacement + after)))
	if err != nil {
		return Mutant{}, fmt.Errorf("mutated %s is not valid Go: %w", m.Decl, err)
	}

	mutated := string(formatted)
	return Mutant{File: decl.File, Text: mutated, Diff: textdiff.Compact(decl.FileText, mutated)}, nil
}

// oldPattern matches the old text at any indentation.
func (m Mutation) oldPattern() *regexp.Regexp {
	const lineBreak = `\n[\t ]*`
	pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.Join(m.Old, "\n")), "\n", lineBreak)
	if len(m.New) == 0 { // deleting whole lines must not leave a blank one
		pattern = lineBreak + pattern + "$|" + pattern
	}
	return regexp.MustCompile("(?m)" + pattern)
}

func lastLineIndent(text string) string {
	line := text[strings.LastIndex(text, "\n")+1:]
	return strings.TrimSuffix(line, strings.TrimLeft(line, "\t "))
}
