package docgen

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/exercise"
)

// kind describes one kind of generated block. A page asks for one with a marker such as
//
//	<!-- gen:code 03-safe-release#Release -->
//
// where "code" is the kind, and the remaining words are its arguments.
type kind struct {
	usage   string
	minArgs int
	render  func(g *generator, p page, args []string) (string, error)
}

const (
	codeUsage     = "code PATH#name[,Type.Method] [body | lua | sql | from STATEMENT]"
	scenarioUsage = "TestName LOCK [until 31s]"
	pictureUsage  = "picture demo, or picture race|terminal " + scenarioUsage
)

var kinds = map[string]kind{
	// Go declarations. "body" shows only a function's statements, "from defer" those from the one
	// that starts with "defer", and "lua" or "sql" the text of a string constant. A file without
	// a name is shown whole.
	"code": {usage: codeUsage, minArgs: 1, render: (*generator).code},

	// The lines that differ between the bodies of two functions.
	"diff": {usage: "diff PATH before after", minArgs: 3, render: (*generator).diff},

	// A scenario's timeline with one lock. LOCK is a chapter's number, such as 02. For a test that
	// calls story.Compare, it is the word "wrong" or "right".
	"timeline": {usage: "timeline " + scenarioUsage, minArgs: 2, render: (*generator).timeline},

	// An SVG picture: "race" draws a scenario as a chart, "terminal" draws its timeline in a
	// terminal window, and "demo" draws the failover demo's results.
	"picture": {usage: pictureUsage, minArgs: 1, render: (*generator).picture},

	// The table of verdicts, with a row for each scenario and a column for each lock.
	"matrix": {usage: "matrix", render: (*generator).matrix},

	// The number of lines in the lock of the page's chapter.
	"size": {usage: "size", render: (*generator).size},

	// A table of how much make copy and make lift add to a module, for one chapter.
	"copies": {usage: "copies CHAPTER", minArgs: 1, render: (*generator).copySizes},

	// The exercise of the page's chapter.
	"exercise": {usage: "exercise", render: (*generator).exercise},

	// A go test command and its output.
	"output": {usage: "output go test ARGS", minArgs: 3, render: (*generator).output},
}

// render returns the content of one block.
func (g *generator) render(p page, name string, args []string) (string, error) {
	k, ok := kinds[name]
	if !ok {
		known := strings.Join(slices.Sorted(maps.Keys(kinds)), ", ")
		return "", fmt.Errorf("unknown kind %q; choose from %s", name, known)
	}
	if len(args) < k.minArgs {
		return "", fmt.Errorf("too few arguments; usage: %s", k.usage)
	}
	return k.render(g, p, args)
}

// exercise shows the task, the commands and the hints of the chapter's exercise.
func (g *generator) exercise(p page, _ []string) (string, error) {
	ch, err := g.repo.ChapterOf(p.name)
	if err != nil {
		return "", err
	}
	e, err := exercise.Load(g.repo, ch.Number)
	if err != nil {
		return "", err
	}
	return e.Markdown(), nil
}
