// Package docgen fills the generated blocks of the Markdown pages, so that code, timelines and
// command output in the documentation always match the repository. A block looks like this:
//
//	<!-- gen:timeline TestGetThenDelInterleaved 02 -->
//	(generated content)
//	<!-- /gen -->
//
// kinds.go lists the kinds of block and their arguments.
package docgen

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/textdiff"
)

// Update regenerates the named pages, or all pages, and their pictures. If any block cannot be
// generated, it writes nothing, so that the pages never mix old and new results.
func Update(r *repo.Repo, pages []string, out io.Writer) error {
	g := newGenerator(r)
	edits, err := g.generate(pages)
	if err != nil {
		return errors.Join(err, errors.New("no page was changed"))
	}
	var errs []error
	for _, e := range edits {
		if err := e.apply(r); err != nil {
			errs = append(errs, err)
			continue
		}
		fmt.Fprintln(out, "updated", e.file)
	}
	fmt.Fprintln(out, "blocks generated:", g.blocks)
	return errors.Join(errs...)
}

// Check prints what [Update] would change, and returns an error unless that is nothing.
func Check(r *repo.Repo, pages []string, out io.Writer) error {
	g := newGenerator(r)
	edits, err := g.generate(pages)
	errs := []error{err}
	for _, e := range edits {
		fmt.Fprint(out, textdiff.Unified(
			textdiff.Side{Name: e.file, Text: e.before},
			textdiff.Side{Name: e.file + " (regenerated)", Text: e.after},
		))
		errs = append(errs, fmt.Errorf("%s is out of date: run make gen", e.file))
	}
	fmt.Fprintln(out, "blocks checked:", g.blocks)
	return errors.Join(errs...)
}

// generator holds the state of one run over the pages.
type generator struct {
	repo     *repo.Repo
	records  map[string][]sim.Record // by directory; nil if its scenarios failed
	pictures gosource.Files          // drawn so far
	blocks   int                     // generated so far
}

func newGenerator(r *repo.Repo) *generator {
	return &generator{repo: r, records: map[string][]sim.Record{}, pictures: gosource.Files{}}
}

// generate returns an edit for each outdated file. The edits are valid even if there is an error.
func (g *generator) generate(names []string) ([]edit, error) {
	pages, err := gosource.ReadPages(g.repo.Root, names...)
	if err != nil {
		return nil, err
	}
	var edits []edit
	var errs []error
	for _, name := range pages.Names() {
		text, err := g.fill(page{name: name, text: pages[name]})
		errs = append(errs, err)
		if text != pages[name] {
			edits = append(edits, edit{file: name, before: pages[name], after: text})
		}
	}
	for _, name := range g.pictures.Names() {
		current, _ := gosource.ReadText(g.repo.Path(name)) // a new picture has no file yet
		if current != g.pictures[name] {
			edits = append(edits, edit{file: name, before: current, after: g.pictures[name]})
		}
	}
	return edits, errors.Join(errs...)
}

type edit struct{ file, before, after string }

// apply writes the file, unless its author saved it while the generator was running.
func (e edit) apply(r *repo.Repo) error {
	current, err := gosource.ReadText(r.Path(e.file))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if current != e.before {
		return fmt.Errorf("%s was edited during generation: run make gen again", e.file)
	}
	return gosource.Files{e.file: e.after}.Write(r.Root)
}
