package chapterdiff

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/textdiff"
)

// A member is a lock that repeats the declarations of another.
type member struct {
	name  string
	base  string            // the name of that other lock; empty for the first
	own   string            // the names of the declarations that differ on purpose
	noted string            // those that differ only by a further paragraph at the end of their comment
	decls map[string]string // the text of each declaration, with its comment
}

func declarations(t *testing.T, files gosource.Files) map[string]string {
	decls, err := files.Decls()
	require.NoError(t, err)
	texts := map[string]string{}
	for _, d := range decls {
		texts[d.Name] = d.WithDoc() + "\n"
	}
	return texts
}

// findDrift returns a diff for each version of a shared declaration that differs from the first.
// A base must come before the members that build on it.
func findDrift(t *testing.T, members []member) (reports []string) {
	type family struct{ decl, firstMember string }
	families := map[[2]string]family{}           // by member and declaration
	versions := map[family]map[string][]string{} // the members that have each text
	for _, m := range members {
		for name, text := range m.decls {
			f, inherited := families[[2]string{m.base, name}]
			if !inherited || slices.Contains(strings.Fields(m.own), name) {
				assert.NotContains(t, versions[f], text, "%s does not rewrite %s", m.name, name)
				f = family{name, m.name}
				versions[f] = map[string][]string{}
			}
			families[[2]string{m.name, name}] = f
			versions[f][text] = append(versions[f][text], m.name)
		}
	}

	for f, having := range versions {
		side := func(text string) textdiff.Side {
			return textdiff.Side{Name: f.decl + " in " + strings.Join(having[text], ", "), Text: text}
		}
		texts := slices.SortedFunc(maps.Keys(having), func(a, b string) int {
			return slices.Compare(having[a], having[b])
		})
		for _, text := range texts[1:] {
			reports = append(reports, fmt.Sprintf(
				"make this change in all of these locks, or list it as a deliberate difference:\n%s",
				textdiff.Unified(side(texts[0]), side(text))))
		}
	}
	return reports
}
