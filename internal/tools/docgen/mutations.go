package docgen

import (
	"fmt"
	"strings"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/mutation"
)

// mutations shows the chapter's mutations, or a range of them, as diffs. Each effect is folded
// away so that the reader can predict it first.
func (g *generator) mutations(p page, args []string) (string, error) {
	ch, err := g.repo.ChapterOf(p.name)
	if err != nil {
		return "", err
	}
	mutations, err := mutation.List(g.repo, ch)
	if err != nil {
		return "", err
	}
	first, last := 1, len(mutations)
	if len(args) > 0 {
		_, err := fmt.Sscanf(args[0], "%d-%d", &first, &last)
		if err != nil || first < 1 || last < first || last > len(mutations) {
			return "", fmt.Errorf("%q is not a range within 1-%d", args[0], len(mutations))
		}
	}

	var out strings.Builder
	for n := first; n <= last; n++ {
		m := mutations[n-1]
		mutant, err := m.Apply(ch.Code)
		if err != nil {
			return "", fmt.Errorf("mutation %d: %w", n, err)
		}
		file := strings.TrimPrefix(ch.CodeDir+"/"+mutant.File, ch.Dir+"/")
		fmt.Fprintf(&out, "**%d.** `%s` in `%s`:\n\n", n, m.Decl, file)
		fmt.Fprintf(&out, "%s\n", fence("diff", expandTabs(mutant.Diff)))
		fmt.Fprint(&out, "<details><summary>What goes wrong?</summary>\n\n")
		fmt.Fprintf(&out, "%s`%s` fails.\n\n</details>\n\n", term.Wrap(m.Effect, ""), m.Fails[0])
	}
	return out.String(), nil
}

// expandTabs also drops trailing spaces, which editors would strip from the page.
func expandTabs(text string) string {
	lines := gosource.Lines(strings.ReplaceAll(text, "\t", "    "))
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, " ")
	}
	return strings.Trim(strings.Join(lines, "\n"), "\n")
}
