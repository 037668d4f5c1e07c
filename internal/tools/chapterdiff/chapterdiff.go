// Package chapterdiff implements make diff: it shows what a chapter changes in the lock.
package chapterdiff

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/textdiff"
)

// Show prints what a chapter changes in the lock that it builds on, starting with the files
// that contain its fix. Other new files are only listed, because they read better in an editor.
func Show(r *repo.Repo, d repo.Derivation, out io.Writer, pen term.Pen) error {
	base, err := gosource.ReadPackage(r.Path(d.Base))
	if err != nil {
		return err
	}
	code, err := gosource.ReadPackage(r.Path(d.Dir))
	if err != nil {
		return err
	}
	rearranged, err := rearrange(base, code)
	if err != nil {
		return err
	}
	pairs := pairFiles(d.Base, d.Dir, rearranged, code)
	slices.SortStableFunc(pairs, func(a, b filePair) int {
		return readingOrder(a.name, d.Fix) - readingOrder(b.name, d.Fix)
	})

	var added, removed, unchanged []string
	for _, pair := range pairs {
		if base[pair.name] == "" && pair.before.Text != "" {
			pair.before.Name = d.Base + " (from other files)"
		}
		switch {
		case pair.before.Text == "" && !slices.Contains(d.Fix, pair.name):
			added = append(added, pair.name)
		case pair.after.Text == "":
			removed = append(removed, pair.name)
		case pair.before.Text == pair.after.Text:
			unchanged = append(unchanged, pair.name)
		default:
			textdiff.Render(out, textdiff.Unified(pair.before, pair.after), pen)
		}
	}
	printFileList(out, pen, "New, not shown", added)
	printFileList(out, pen, "Removed", removed)
	printFileList(out, pen, "Unchanged", unchanged)
	return nil
}

// readingOrder ranks the files with the fix first and the package documentation last.
func readingOrder(name string, fix []string) int {
	if i := slices.Index(fix, name); i >= 0 {
		return i
	}
	if name == "doc.go" {
		return len(fix) + 1
	}
	return len(fix)
}

func printFileList(out io.Writer, pen term.Pen, title string, names []string) {
	if len(names) > 0 {
		fmt.Fprintf(out, "\n%s\n%s", pen.Bold(title), term.Wrap(strings.Join(names, ", "), "  "))
	}
}

// filePair is a file in two versions of a package. A missing file has no text.
type filePair struct {
	name          string
	before, after textdiff.Side
}

// pairFiles matches the files of two packages by name, and hides the change of package name.
func pairFiles(beforeDir, afterDir string, before, after gosource.Files) []filePair {
	names := append(before.Names(), after.Names()...)
	slices.Sort(names)
	var pairs []filePair
	for _, name := range slices.Compact(names) {
		pair := filePair{
			name:   name,
			before: textdiff.Side{Name: beforeDir + "/" + name, Text: before[name]},
			after:  textdiff.Side{Name: afterDir + "/" + name, Text: after[name]},
		}
		switch {
		case before[name] == "":
			pair.before.Name = "(new file)"
		case after[name] == "":
			pair.after.Name = "(removed)"
		default:
			pair.before.Text = gosource.RenamePackage(before[name], gosource.PackageName(after[name]))
		}
		pairs = append(pairs, pair)
	}
	return pairs
}
