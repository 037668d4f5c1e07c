package repo

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/gosource"
)

// Scenario is a test that calls story.Run to play one race condition against every lock.
type Scenario struct {
	Test       string
	File       string // relative to the repository's root
	Line       int
	KnownLimit bool // the chapter's own lock is unsafe in this scenario too
}

// readScenarios lists a chapter's scenarios with the featured one first and the limits last.
func (r *Repo) readScenarios(dir string) ([]Scenario, error) {
	tests, err := gosource.ReadTests(r.Path(dir))
	if err != nil {
		return nil, err
	}
	var featured, others, limits []Scenario
	for _, name := range tests.Names() {
		// A syntax error hides only that file's scenarios. go test reports it.
		decls, _ := gosource.Files{name: tests[name]}.Decls()
		for _, d := range decls {
			if !strings.HasPrefix(d.Name, "Test") || !callsStoryRun(d.Node) {
				continue
			}
			s := Scenario{
				Test:       d.Name,
				File:       dir + "/" + name,
				Line:       gosource.LineAt(d.FileText, d.Start),
				KnownLimit: setsToTrue(d.Node, "KnownLimit"),
			}
			switch {
			case setsToTrue(d.Node, "Featured"):
				featured = append(featured, s)
			case s.KnownLimit:
				limits = append(limits, s)
			default:
				others = append(others, s)
			}
		}
	}
	return slices.Concat(featured, others, limits), nil
}

func callsStoryRun(test ast.Node) bool {
	for node := range ast.Preorder(test) {
		if call, ok := node.(*ast.CallExpr); ok && types.ExprString(call.Fun) == "story.Run" {
			return true
		}
	}
	return false
}

// setsToTrue reports whether a struct literal in the test has "field: true".
func setsToTrue(test ast.Node, field string) bool {
	for node := range ast.Preorder(test) {
		pair, ok := node.(*ast.KeyValueExpr)
		if ok && types.ExprString(pair.Key) == field && types.ExprString(pair.Value) == "true" {
			return true
		}
	}
	return false
}

// ScenarioTests returns the test names of the chapter's scenarios.
func (ch Chapter) ScenarioTests() []string {
	var names []string
	for _, s := range ch.Scenarios {
		names = append(names, s.Test)
	}
	return names
}
