package docgen

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/source"
)

// docs/faults.md gives each kind of fault an ID, such as Q1. A test claims IDs at the start of its
// comment ("// Q1, Q2: ...") or at the end ("... (Q1)"). A contract case starts its name with them.
var (
	faultRow      = regexp.MustCompile(`(?m)^\| ([A-Z]\d+) \|`)
	faultID       = regexp.MustCompile(`[A-Z]\d+`)
	commentedTest = regexp.MustCompile(`(?m)^((?://.*\n)+)func (Test\w+)\(`)
	idsInComment  = regexp.MustCompile(`^// [A-Z]\d+(, [A-Z]\d+)*: |\([A-Z]\d+(, [A-Z]\d+)*\)\n$`)
	contractCase  = regexp.MustCompile(`"((?:[A-Z]\d+_)+)([\w']+)"`)
	chapterDir    = regexp.MustCompile(`^(\d\d)-[^/]+$`)
)

// faultIndex maps a fault ID and a test's name to that test's cases, or to links to the test.
type faultIndex map[string]map[string][]string

// faults lists the tests for each fault whose ID starts with the given letter.
func (g *generator) faults(p page, args []string) (string, error) {
	code, err := source.ReadTree(g.repo.Root, ".go")
	if err != nil {
		return "", err
	}
	index := faultIndex{}
	for _, file := range code.Names() {
		if strings.HasSuffix(file, "_test.go") {
			index.addTests(p, file, code[file])
		} else if strings.HasPrefix(file, "internal/contract/") {
			index.addContractCases(file, code[file])
		}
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

func (index faultIndex) addTests(p page, file, text string) {
	label := strings.TrimPrefix(path.Dir(file), "internal/integration/")
	label = chapterDir.ReplaceAllString(label, "$1")
	for _, match := range commentedTest.FindAllStringSubmatch(text, -1) {
		comment, test := match[1], match[2]
		line := source.LineAt(text, strings.Index(text, "func "+test+"("))
		link := fmt.Sprintf("[%s](%s#L%d)", label, p.linkTo(file), line)
		index.add(idsInComment.FindString(comment), test, link)
	}
}

func (index faultIndex) addContractCases(file, text string) {
	test := "TestContract"
	if strings.HasPrefix(path.Base(file), "renewal") {
		test = "TestRenewal"
	}
	for _, match := range contractCase.FindAllStringSubmatch(text, -1) {
		ids, name := match[1], match[2]
		index.add(ids, test, strings.ReplaceAll(name, "_", " "))
	}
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
