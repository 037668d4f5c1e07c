package experiment

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/source"
)

// runMutations implements "mutate [CHAPTER [N]]". It checks the mutations of all chapters or of
// one, or shows a single mutation in detail.
func runMutations(r *repo.Repo, args []string, p *printer) error {
	if len(args) == 0 {
		var errs []error
		for _, ch := range r.Chapters {
			errs = append(errs, checkMutations(r, ch, p))
		}
		return errors.Join(errs...)
	}
	ch, err := chapterArg(r, "mutate", args[:1])
	if err != nil {
		return err
	}
	if len(args) == 1 {
		return checkMutations(r, ch, p)
	}
	return showMutation(r, ch, args[1], p)
}

// checkMutations verifies that each listed test passes without its mutation and fails with it.
func checkMutations(r *repo.Repo, ch repo.Chapter, p *printer) error {
	mutations, err := Mutations(r, ch)
	if err != nil {
		return err
	}
	var tests []string
	for _, m := range mutations {
		tests = append(tests, m.Fails...)
	}
	baseline, err := runChapterTests(r, ch, ch.Code, tests)
	if err != nil {
		return err
	}
	if !baseline.passed {
		return fmt.Errorf("chapter %s fails even without a mutation:\n%s", ch.Number, baseline.output)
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
		p.printf("%s is caught by\n%s", title, term.Wrap(strings.Join(m.Fails, ", "), "  "))
	}
	return errors.Join(errs...)
}

// showMutation prints a mutation's diff, the output of the first test that it breaks, and why.
func showMutation(r *repo.Repo, ch repo.Chapter, number string, p *printer) error {
	mutations, err := Mutations(r, ch)
	if err != nil {
		return err
	}
	n, err := strconv.Atoi(number)
	if err != nil || n < 1 || n > len(mutations) {
		return fmt.Errorf("chapter %s has mutations 1 to %d. For example: make mutate CH=%[1]s N=1",
			ch.Number, len(mutations))
	}
	m := mutations[n-1]
	mutant, err := m.Apply(ch.Code)
	if err != nil {
		return err
	}
	p.printf("%s\n", p.Bold(m.Decl+" in "+ch.Dir+"/"+mutant.File))
	p.printDiff(mutant.Diff)

	output, err := expectFailures(r, ch, mutant, m.Fails[:1])
	if err != nil {
		return err
	}
	p.printf("\n%s\n%s", output, p.Bold(term.Wrap(m.Effect, "")))
	p.printf("%s", term.Wrap(m.Fails[0]+" caught the mutation. Your files are unchanged.", ""))
	return nil
}

// expectFailures returns the tests' output, or an error unless every one of them fails.
func expectFailures(r *repo.Repo, ch repo.Chapter, mutant Mutant, tests []string) (string, error) {
	result, err := runChapterTests(r, ch, mutant.Code, tests)
	switch {
	case err != nil:
		return "", err
	case !result.built():
		return "", fmt.Errorf("the mutated lock does not compile:\n%s", result.output)
	case result.panicked():
		return "", fmt.Errorf("the tests panic instead of failing:\n%s", result.output)
	}
	for _, test := range tests {
		if !slices.Contains(result.failed(), test) {
			return "", fmt.Errorf("not caught: %s passes, or is not a test of %s", test, ch.Dir)
		}
	}
	return result.output, nil
}

func runChapterTests(
	r *repo.Repo, ch repo.Chapter, code source.Files, tests []string,
) (testResult, error) {
	erase := progress("compiling and running the tests ...")
	defer erase()
	return testWith(r, ch, code, "-timeout=3m", repo.RunFlag(tests...), "./"+ch.Dir)
}
