package mutation

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

const mutationsFile = "01-one/testdata/mutations.txt"

var sampleLock = gosource.Files{"lock.go": `package one

const script = ` + "`if a then\n  one()\n  two()\nend`" + `

func (l *Lock) release() int {
	if a || b {
		return 1
	}
	return 2
}
`}

func TestApply(t *testing.T) {
	for _, tc := range []struct{ name, decl, old, new, want string }{
		{"delete a line", "script", "one()", "", "then\n  two()\n"},
		{"swap lines", "script", "one()\ntwo()", "two()\none()", "then\n  two()\n  one()\nend"},
		{"delete part of a line", "release", "|| b", "", "\tif a {\n"},
		{"add a block", "Lock.release", "return 2", "for {\nf()\n}", "\tfor {\n\t\tf()\n\t}\n}"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			m := Mutation{Decl: tc.decl, Old: gosource.Lines(tc.old), New: gosource.Lines(tc.new)}
			mutant, err := m.Apply(sampleLock)
			require.NoError(t, err)
			assert.Contains(t, mutant.Text, tc.want)
			assert.NotContains(t, sampleLock[mutant.File], tc.want, "the original is unchanged")
		})
	}
}

func TestApplyErrors(t *testing.T) {
	for _, tc := range []struct{ decl, old, want string }{
		{"missing", "x", "no declaration named missing"},
		{"script", "return 1", `script contains "return 1" 0 times`},
		{"release", "return", `release contains "return" 2 times`},
		{"release", "||", "not valid Go"},
	} {
		_, err := Mutation{Decl: tc.decl, Old: []string{tc.old}}.Apply(sampleLock)
		assert.ErrorContains(t, err, tc.want)
	}
}

func TestList(t *testing.T) {
	const valid = "# comment\nin New\n- 1\n+ 2\nfails TestA TestB/c\neffect It\n  fails.\n \n"
	r := repotest.New(t, gosource.Files{mutationsFile: valid})
	got, err := List(r, r.Chapters[0])
	require.NoError(t, err)
	assert.Equal(t, []Mutation{{
		Decl: "New", Dir: "01-one", Old: []string{"1"}, New: []string{"2"},
		Fails: []string{"TestA", "TestB/c"}, Effect: "It fails.",
	}}, got)

	for text, want := range map[string]string{
		"# comment\n":      mutationsFile + " is empty",
		valid + "in New\n": `entry 2 needs "-"`,
		"into New\n":       `line 1: unknown key "into"`,
		"  in New\n":       "line 1: an entry cannot start with an indented line",
	} {
		r := repotest.New(t, gosource.Files{mutationsFile: text})
		_, err := List(r, r.Chapters[0])
		assert.ErrorContains(t, err, want)
	}
}

// This notices an outdated list without compiling anything. "make mutate" runs the tests.
func TestEveryListedMutationApplies(t *testing.T) {
	r := repotest.Real(t)
	for _, ch := range r.Chapters {
		mutations, err := List(r, ch)
		require.NoError(t, err)
		assert.GreaterOrEqual(t, len(mutations), 3, "list more mutations in %s", listFile(ch))
		for i, m := range mutations {
			_, err := m.mutate(r)
			assert.NoError(t, err, "%s, mutation %d", ch.Dir, i+1)
			assert.Empty(t, term.TooWide(term.Wrap(m.Effect, "")))
		}
	}
}
