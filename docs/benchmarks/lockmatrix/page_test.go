package lockmatrix

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"example.com/redislock/docs/locktest"
	"example.com/redislock/internal/locks"
)

const pagePath = "../../locktest/README.md"

var update = flag.Bool("update", false, "rewrite the generated blocks of "+pagePath)

var symbols = map[locktest.Status]string{
	locktest.Passed:  "✓",
	locktest.Failed:  "✗",
	locktest.Skipped: "–",
}

// column is one lock's results.
type column struct {
	title   string
	results []locktest.Result
}

func TestTableOfSmallLocksIsCurrent(t *testing.T) {
	var columns []column
	for _, chapter := range locks.All[1:] {
		columns = append(columns, runScenarios(t, chapter.Number(), chapterAdapter(chapter.Small())))
	}
	checkBlock(t, "small", markdownTable(columns))
}

func TestTableOfProductionLocksIsCurrent(t *testing.T) {
	var columns []column
	for _, chapter := range locks.Packages {
		if !chapter.HasProduction() {
			continue
		}
		title := chapter.Number()
		if chapter.HasQueue {
			title = "fair"
		}
		columns = append(columns, runScenarios(t, title, chapterAdapter(chapter)))
	}
	columns = append(columns, runScenarios(t, "redsync", redsyncAdapter))
	columns = append(columns, runScenarios(t, "bsm/redislock", bsmAdapter))
	checkBlock(t, "table", markdownTable(columns))
}

func TestSampleFailureIsCurrent(t *testing.T) {
	chapter, _ := locks.ByNumber("02")
	results := runScenarios(t, "02", chapterAdapter(chapter.Small())).results
	i := slices.IndexFunc(results, func(r locktest.Result) bool {
		return r.Scenario == "PauseDuringRelease"
	})
	checkBlock(t, "failure", "```text\n"+results[i].Report+"\n```\n")
}

func runScenarios(t *testing.T, title string, adapter locktest.Adapter) column {
	t.Helper()
	results, err := locktest.Run(t, adapter)
	if err != nil {
		t.Fatalf("%s: %v", title, err)
	}
	for _, result := range results {
		if result.Status == locktest.Errored {
			t.Fatalf("%s, %s:\n%s", title, result.Scenario, result.Report)
		}
		if result.Status == locktest.Failed && testing.Verbose() {
			t.Logf("%s, %s:\n%s", title, result.Scenario, result.Report)
		}
	}
	return column{title: title, results: results}
}

func markdownTable(columns []column) string {
	var out strings.Builder
	out.WriteString("| Scenario |")
	for _, c := range columns {
		out.WriteString(" " + c.title + " |")
	}
	out.WriteString("\n| --- |" + strings.Repeat(" :-: |", len(columns)) + "\n")
	for i, result := range columns[0].results {
		out.WriteString("| " + result.Scenario + " |")
		for _, c := range columns {
			out.WriteString(" " + symbols[c.results[i].Status] + " |")
		}
		out.WriteString("\n")
	}
	return out.String()
}

// checkBlock compares a generated block of the page with want, or rewrites it under -update.
func checkBlock(t *testing.T, name, want string) {
	t.Helper()
	page, err := os.ReadFile(pagePath)
	if err != nil {
		t.Fatal(err)
	}
	opening := "<!-- locktest:" + name + " -->\n"
	const closing = "<!-- /locktest -->"
	before, rest, _ := strings.Cut(strings.ReplaceAll(string(page), "\r\n", "\n"), opening)
	got, after, found := strings.Cut(rest, closing)
	if !found {
		t.Fatalf("%s has no block %q", pagePath, name)
	}
	if got == want {
		return
	}
	if !*update {
		t.Fatalf("%s is out of date (rewrite it with -update); want:\n%s", pagePath, want)
	}
	if err := os.WriteFile(pagePath, []byte(before+opening+want+closing+after), 0o644); err != nil {
		t.Fatal(err)
	}
}
