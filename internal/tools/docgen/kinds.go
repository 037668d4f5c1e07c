package docgen

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/exercise"
)

// kind describes one kind of generated block.
type kind struct {
	usage   string
	minArgs int
	render  func(g *generator, p page, args []string) (string, error)
}

const (
	codeUsage     = "code PATH#name[,Type.Method] [body | lua | sql | from STATEMENT]"
	scenarioUsage = "TestName LOCK [until 31s]" // LOCK is a number; in docs/around, wrong or right
	pictureUsage  = "picture demo, or picture race|terminal " + scenarioUsage
)

var kinds = map[string]kind{
	"code":      {codeUsage, 1, (*generator).code},
	"timeline":  {"timeline " + scenarioUsage, 2, (*generator).timeline},
	"picture":   {pictureUsage, 1, (*generator).picture},
	"matrix":    {"matrix", 0, (*generator).matrix},
	"mutations": {"mutations [1-3]", 0, (*generator).mutations},
	"exercise":  {"exercise", 0, (*generator).exercise},
	"faults":    {"faults LETTER", 1, (*generator).faults},
	"output":    {"output go test ARGS", 3, (*generator).output},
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
