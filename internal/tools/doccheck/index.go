package doccheck

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// index lists the things in the repository that a page may refer to.
type index struct {
	root        string
	testsByDir  map[string][]string // tests, examples and benchmarks
	testNames   []string            // all of those, and contract cases such as R4_expired
	makeTargets []string
	ciScript    string
}

var (
	funcName     = regexp.MustCompile(`(?m)^func (\w+)\(`)
	contractCase = regexp.MustCompile(`"([A-Z]\d\d?_\w+)"`)
	makeTarget   = regexp.MustCompile(`(?m)^([a-z][a-z-]*):`)
)

func newIndex(root string) (*index, error) {
	code, err := gosource.ReadTree(root, ".go")
	if err != nil {
		return nil, err
	}
	makefile, err := gosource.ReadText(filepath.Join(root, "Makefile"))
	if err != nil {
		return nil, err
	}
	ciScript, err := gosource.ReadText(filepath.Join(root, ".ci", "run"))
	if err != nil {
		return nil, err
	}

	idx := &index{
		root:        root,
		testsByDir:  map[string][]string{},
		makeTargets: captures(makefile, makeTarget),
		ciScript:    ciScript,
	}
	for name, text := range code {
		idx.testNames = append(idx.testNames, captures(text, contractCase)...)
		if strings.HasSuffix(name, "_test.go") {
			dir, tests := path.Dir(name), captures(text, funcName)
			idx.testNames = append(idx.testNames, tests...)
			idx.testsByDir[dir] = append(idx.testsByDir[dir], tests...)
		}
	}
	return idx, nil
}

func (idx *index) checkTestName(name string) error {
	if !slices.Contains(idx.testNames, name) {
		return fmt.Errorf("unknown test %s", name)
	}
	return nil
}

// captures returns the first group of every match.
func captures(text string, pattern *regexp.Regexp) []string {
	var found []string
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}
