package docgen

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
)

// docs/faults.md gives each kind of fault an ID, such as Q1. A test claims IDs with the comment line
// "Covers Q1, Q2 in docs/faults.md." A contract case starts its name with them.
var (
	faultRow      = regexp.MustCompile(`(?m)^\| ([A-Z]\d+) \|`)
	faultID       = regexp.MustCompile(`[A-Z]\d+`)
	coversComment = regexp.MustCompile(`(?m)^// Covers (.*) in docs/faults\.md\.$`)
	contractCase  = regexp.MustCompile(`"((?:[A-Z]\d+_)+)([\w']+)"`)
	chapterDir    = regexp.MustCompile(`^(\d\d)-[^/]+(/production)?$`)
)

const contractDir = "internal/contract"

// contractSuites maps each chapter's contract tests to the variables that list their cases.
var contractSuites = map[string]string{
	"TestContract": "commonCases",
	"TestRenewal":  "watchdogCases",
}

// faultIndex maps a fault ID and a test's name to that test's cases, or to links to the test.
type faultIndex map[string]map[string][]string

// faults lists the tests for each fault whose ID starts with the given letter.
func (g *generator) faults(p page, args []string) (string, error) {
	index := faultIndex{}
	if err := errors.Join(index.addTests(g.repo, p), index.addContractCases(g.repo)); err != nil {
		return "", err
	}
	maps.DeleteFunc(index, func(id string, _ map[string][]string) bool {
		return !strings.HasPrefix(id, args[0])
	})

	var out strings.Builder
	for _, row := range faultRow.FindAllStringSubmatch(p.text, -1) {
		id := row[1]
		if tests, ok := index[id]; ok {
			fmt.Fprintf(&out, "- **%s**: %s\n", id, formatTests(tests))
			delete(index, id)
		}
	}
	if len(index) > 0 {
		missing := strings.Join(slices.Sorted(maps.Keys(index)), ", ")
		return "", fmt.Errorf("tests refer to %s, but the page has no such row", missing)
	}
	return out.String(), nil
}

func formatTests(tests map[string][]string) string {
	var items []string
	for _, test := range slices.Sorted(maps.Keys(tests)) {
		items = append(items, fmt.Sprintf("`%s` (%s)", test, strings.Join(tests[test], ", ")))
	}
	return strings.Join(items, "; ")
}

// addTests adds the tests whose comments claim a fault, with links from the page.
func (index faultIndex) addTests(r *repo.Repo, p page) error {
	files, err := gosource.ReadTree(r.Root, ".go")
	if err != nil {
		return err
	}
	maps.DeleteFunc(files, func(_, text string) bool { return !coversComment.MatchString(text) })
	decls, err := files.Decls()
	if err != nil {
		return err
	}
	for _, d := range decls {
		if match := coversComment.FindStringSubmatch(d.Doc()); match != nil {
			line := gosource.LineAt(d.FileText, d.Start)
			link := fmt.Sprintf("[%s](%s#L%d)", packageLabel(d.File), p.linkTo(d.File), line)
			index.add(match[1], d.Name, link)
		}
	}
	return nil
}

// packageLabel returns a short name for a file's package, such as "03" or "realservers".
func packageLabel(file string) string {
	dir := strings.TrimPrefix(path.Dir(file), "internal/")
	dir = strings.TrimPrefix(dir, "cornercases/")
	return chapterDir.ReplaceAllString(dir, "$1")
}

// addContractCases adds the cases in the lists that each suite refers to.
func (index faultIndex) addContractCases(r *repo.Repo) error {
	code, err := gosource.ReadPackage(r.Path(contractDir))
	if err != nil {
		return err
	}
	decls, err := code.Decls()
	if err != nil {
		return err
	}
	for test, variable := range contractSuites {
		suite, err := code.Find(variable)
		if err != nil {
			return fmt.Errorf("%s: %w", contractDir, err)
		}
		for _, list := range decls {
			if !suite.Mentions(list.Name) {
				continue
			}
			for _, match := range contractCase.FindAllStringSubmatch(list.String(), -1) {
				ids, name := match[1], match[2]
				index.add(ids, test, strings.ReplaceAll(name, "_", " "))
			}
		}
	}
	return nil
}

// add files a test under every fault ID that occurs in ids.
func (index faultIndex) add(ids, test, detail string) {
	for _, id := range faultID.FindAllString(ids, -1) {
		if index[id] == nil {
			index[id] = map[string][]string{}
		}
		if !slices.Contains(index[id][test], detail) {
			index[id][test] = append(index[id][test], detail)
		}
	}
}
