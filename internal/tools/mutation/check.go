package mutation

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gotest"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/textdiff"
)

// Check verifies that each listed test passes without its mutation and fails with it.
func Check(r *repo.Repo, ch repo.Chapter, out io.Writer) error {
	mutations, err := List(r, ch)
	if err != nil {
		return err
	}
	var tests []string
	for _, m := range mutations {
		tests = append(tests, m.Fails...)
	}
	baseline, err := testWith(r, ch, ch.Code, gotest.RunFlag(tests...))
	if err != nil {
		return err
	}
	if !baseline.Passed {
		return fmt.Errorf("chapter %s fails even without a mutation:\n%s", ch.Number, baseline.Output)
	}

	var errs []error
	for i, m := range mutations {
		title := fmt.Sprintf("chapter %s, mutation %d (%s)", ch.Number, i+1, m.Decl)
		mutant, err := m.Apply(ch.Code)
		if err == nil {
			_, err = expectFailures(r, ch, mutant, m.Fails)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", title, err))
			continue
		}
		fmt.Fprintf(out, "%s is caught by\n%s", title, term.Wrap(strings.Join(m.Fails, ", "), "  "))
	}
	return errors.Join(errs...)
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
	mutant, err := m.Apply(ch.Code)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, pen.Bold(m.Decl+" in "+ch.Dir+"/"+mutant.File))
	textdiff.Render(out, mutant.Diff, pen)

	output, err := expectFailures(r, ch, mutant, m.Fails[:1])
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "\n%s\n%s", output, pen.Bold(term.Wrap(m.Effect, "")))
	fmt.Fprint(out, term.Wrap(m.Fails[0]+" caught the mutation. Your files are unchanged.", ""))
	return nil
}

// expectFailures returns the tests' output, or an error unless every one of them fails.
func expectFailures(r *repo.Repo, ch repo.Chapter, mutant Mutant, tests []string) (string, error) {
	result, err := testWith(r, ch, mutant.Code, gotest.RunFlag(tests...))
	switch {
	case err != nil:
		return "", err
	case !result.Built():
		return "", fmt.Errorf("the mutated lock does not compile:\n%s", result.Output)
	case result.Panicked():
		return "", fmt.Errorf("the tests panic instead of failing:\n%s", result.Output)
	}
	for _, test := range tests {
		if !slices.Contains(result.FailedTests(), test) {
			return "", fmt.Errorf("not caught: %s passes, or is not a test of %s", test, ch.Dir)
		}
	}
	return result.Output, nil
}
