package repo

import (
	"regexp"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/source"
)

// Scenario is a test that calls story.Run to play one race condition against every lock.
type Scenario struct {
	Test  string
	File  string // relative to the repository's root
	Line  int
	Limit bool // the chapter's own lock is unsafe in this scenario too
}

var (
	testFunc      = regexp.MustCompile(`(?ms)^func (Test\w+)\(t \*testing\.T\) {\n.*?^}`)
	featuredField = regexp.MustCompile(`\bFeatured:\s+true`)
	limitField    = regexp.MustCompile(`\bLimit:\s+true`)
)

// readScenarios lists a chapter's scenarios with the featured one first and the limits last.
func (r *Repo) readScenarios(dir string) ([]Scenario, error) {
	tests, err := source.ReadTests(r.Path(dir))
	if err != nil {
		return nil, err
	}
	var featured, others, limits []Scenario
	for _, name := range tests.Names() {
		text := tests[name]
		for _, match := range testFunc.FindAllStringSubmatch(text, -1) {
			function := match[0]
			if !strings.Contains(function, "story.Run(") {
				continue
			}
			s := Scenario{
				Test:  match[1],
				File:  dir + "/" + name,
				Line:  source.LineAt(text, strings.Index(text, function)),
				Limit: limitField.MatchString(function),
			}
			switch {
			case featuredField.MatchString(function):
				featured = append(featured, s)
			case s.Limit:
				limits = append(limits, s)
			default:
				others = append(others, s)
			}
		}
	}
	return slices.Concat(featured, others, limits), nil
}

// ScenarioTests returns the test names of the chapter's scenarios.
func (ch Chapter) ScenarioTests() []string {
	var names []string
	for _, s := range ch.Scenarios {
		names = append(names, s.Test)
	}
	return names
}
