package mutation

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/textdiff"
)

// Check verifies that the chapter's tests pass without a mutation, and that every test that a
// mutation lists fails with it. It prints the effect of each mutation.
func Check(r *repo.Repo, ch repo.Chapter, out io.Writer) error {
	mutations, err := List(r, ch)
	if err != nil {
		return err
	}
	baseline, err := testWith(r, nil, testPackages(ch, mutations...))
	if err != nil {
		return err
	}
	if !baseline.Passed {
		return fmt.Errorf("chapter %s fails even without a mutation:\n%s", ch.Number, baseline.Output)
	}

	var errs []error
	for i, m := range mutations {
		title := fmt.Sprintf("chapter %s, mutation %d (%s)", ch.Number, i+1, m.Decl)
		if err := m.check(r, ch); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", title, err))
			continue
		}
		fmt.Fprintln(out, title)
		fmt.Fprint(out, term.Wrap(m.Effect, "  "))
		fmt.Fprintln(out, term.Wrap("Caught by "+strings.Join(m.Fails, ", ")+".", "  "))
	}
	fmt.Fprintf(out, "To see a mutation's diff and its failing test: make mutate CH=%s N=1\n",
		ch.Number)
	return errors.Join(errs...)
}

func (m Mutation) check(r *repo.Repo, ch repo.Chapter) error {
	mutant, err := m.mutate(r)
	if err != nil {
		return err
	}
	// Only the listed tests run. A mutated lock can race, so the others' results vary.
	result, err := testWith(r, m.overlay(mutant), selectTests(r, ch, m, m.Fails))
	if err != nil {
		return err
	}
	return requireFailures(result, m.Fails)
}

// Show prints the diff of a chapter's nth mutation, the output of the first test that it breaks,
// and why. Mutations are counted from 1.
func Show(r *repo.Repo, ch repo.Chapter, n int, out io.Writer, pen term.Pen) error {
	mutations, err := List(r, ch)
	if err != nil {
		return err
	}
	if n < 1 || n > len(mutations) {
		return fmt.Errorf("chapter %s has mutations 1 to %d. For example: make mutate CH=%[1]s N=1",
			ch.Number, len(mutations))
	}
	m := mutations[n-1]
	mutant, err := m.mutate(r)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, pen.Bold(m.Decl+" in "+m.Dir+"/"+mutant.File))
	textdiff.Print(out, mutant.Diff, pen)

	result, err := testWith(r, m.overlay(mutant), selectTests(r, ch, m, m.Fails[:1]))
	if err != nil {
		return err
	}
	if err := requireFailures(result, m.Fails[:1]); err != nil {
		return err
	}
	fmt.Fprintf(out, "\n%s\n%s", result.Output, pen.Bold(term.Wrap(m.Effect, "")))
	fmt.Fprint(out, term.Wrap(m.Fails[0]+" caught the mutation. Your files are unchanged.", ""))
	return nil
}

// requireFailures returns an error unless every one of the tests ran and failed.
func requireFailures(result gotest.Result, tests []string) error {
	if !result.Built() {
		return fmt.Errorf("the mutated lock does not compile:\n%s", result.Output)
	}
	if result.Panicked() {
		return fmt.Errorf("the tests panic instead of failing:\n%s", result.Output)
	}
	for _, test := range tests {
		if !slices.Contains(result.FailedTests(), test) {
			return fmt.Errorf("not caught: %s passes, or is not one of the chapter's tests", test)
		}
	}
	return nil
}
