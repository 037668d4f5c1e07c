package exercise

import (
	"fmt"
	"maps"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/harness/testenv"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

// candidate is a solution and the verdict that it deserves.
type candidate struct {
	name    string
	code    gosource.Files
	failure string // part of the requirement that it violates, or "" if it is correct
}

func TestJudges(t *testing.T) {
	testenv.SkipUnlessLong(t)
	scratch := scratchRepo(t)
	var packages []string
	var binary string
	for _, ch := range repotest.Real(t).Chapters {
		t.Run(ch.Number, func(t *testing.T) {
			require.NotEmpty(t, mistakes[ch.Number])
			e := load(t, repotest.Real(t), ch.Number)
			all := candidates(t, e)
			pkg := func(i int) string { return fmt.Sprintf("Ch%s_%d", ch.Number, i) }
			for i, c := range all {
				require.NoError(t, c.code.Write(scratch.Path(pkg(i))))
				test := gosource.Files{"requirements.go": e.test()}
				require.NoError(t, test.Write(scratch.Path(pkg(i))))
				packages = append(packages, pkg(i))
			}

			t.Parallel() // Waits until the parent has built the binary.
			require.NotEmpty(t, binary, "the candidates do not compile")
			for i, c := range all {
				t.Run(c.name, func(t *testing.T) { c.judge(t, e, binary, "Test"+pkg(i)) })
			}
			if !t.Failed() {
				fmt.Printf("%s  accepts both solutions, rejects the skeleton and %d mistakes\n",
					ch.Number, len(mistakes[ch.Number]))
			}
		})
	}
	binary = buildCandidates(t, scratch, packages)
}

const notImplemented = "not implemented"

var rejectionParts = regexp.MustCompile(`Requirement: (.+) Observed: .+ Likely cause: (.+)`)

var scriptTraces = regexp.MustCompile(`(The script|Script \d+ of \d+) in .*`)

var aboutGoCode = regexp.MustCompile(`Do |Watch|deadline|returns the error`)

// judge runs the candidate's test and checks the verdict.
func (c candidate) judge(t *testing.T, e *Exercise, binary, test string) {
	output, status, err := e.repo.Exec(repo.CleanEnv(), binary,
		"-test.timeout=2m", "-test.run=^"+test+"$")
	require.NoError(t, err)
	require.NotContains(t, output, "no tests to run")
	report := e.condense(output)
	t.Log("\n" + report)
	assert.Equal(t, c.failure == "", status == 0, "whether it is accepted")
	assert.NotContains(t, report, "%!", "fmt could not format a value")
	if c.failure == "" || c.failure == notImplemented {
		assert.Contains(t, report, c.failure)
		assert.NotRegexp(t, scriptTraces, report)
		return
	}
	assert.Empty(t, term.TooWide(report))
	unwrapped := strings.Join(strings.Fields(report), " ")
	rejection := rejectionParts.FindStringSubmatch(unwrapped)
	require.NotNil(t, rejection, "the report lacks a requirement, a symptom or a cause")
	assert.Contains(t, rejection[1], c.failure)
	// A learner follows the first advice, and errors.Is would only hide a missing return.
	firstAdvice, _, _ := strings.Cut(rejection[2], "errors.Is")
	assert.Contains(t, firstAdvice, causes[c.name], "the cause, before any advice on errors.Is")
	if e.number == "01" {
		assert.NotRegexp(t, "token|script|Lua", rejection[2], "chapter 01 has none of these")
	}
	if e.number == "02" {
		assert.NotRegexp(t, "script|Lua", rejection[2], "scripts begin in chapter 03")
	}
	assert.Contains(t, unwrapped, strings.TrimSuffix(rejection[1], ".")+" ... FAILED",
		"the list and the report must blame the same requirement")

	trace, _, _ := strings.Cut(scriptTraces.FindString(unwrapped), "Requirement:")
	assert.Contains(t, trace, traces[c.name])
	if e.number == "06" || aboutGoCode.MatchString(rejection[1]) {
		assert.Empty(t, trace, "the requirement does not test a script")
	}
}

// A mistake quotes lock.go, so a change there can make it stale.
func TestMistakesApply(t *testing.T) {
	var names []string
	for number, list := range mistakes {
		e := load(t, repotest.Real(t), number)
		for _, m := range list {
			m.apply(t, e.reference)
			names = append(names, m.name)
		}
	}
	for name := range causes {
		assert.Contains(t, names, name, "a cause for a mistake that does not exist")
	}
	for name := range traces {
		assert.Contains(t, names, name, "a trace for a mistake that does not exist")
	}
}

func candidates(t *testing.T, e *Exercise) []candidate {
	skeleton, err := e.skeleton()
	require.NoError(t, err)
	all := []candidate{
		{name: "reference", code: e.reference},
		{name: "alternative", code: alternative(t, *e)},
		{name: "skeleton", code: skeleton, failure: notImplemented},
	}
	for _, m := range mistakes[e.number] {
		all = append(all, candidate{m.name, m.apply(t, e.reference), m.violates})
	}
	return all
}

// alternative returns the skeleton with the functions of alternative.go in place of its stubs.
func alternative(t *testing.T, e Exercise) gosource.Files {
	e.outline.omitted = e.outline.names()
	code, err := e.skeleton()
	require.NoError(t, err)
	text := repotest.ReadFile(t, "chapters/"+e.number+"/testdata/alternative.go")
	code["alternative.go"] = gosource.RenamePackage(text, gosource.PackageName(code[lockFile]))
	return code
}

func (m mistake) apply(t *testing.T, reference gosource.Files) gosource.Files {
	code := maps.Clone(reference)
	for _, edit := range m.edits {
		decl, err := code.Find(edit.decl)
		require.NoError(t, err, "update %q in mistakes_test.go", m.name)
		require.Equal(t, 1, strings.Count(decl.String(), edit.old),
			"update %q in mistakes_test.go: %s must contain %q once", m.name, edit.decl, edit.old)
		code[decl.File] = decl.Replace(strings.Replace(decl.String(), edit.old, edit.new, 1))
	}
	for name, text := range code {
		text = strings.Replace(text, "import (", "import (\n\"os\"", 1) // in case an edit needs it
		tidied, err := tidy(text)
		require.NoError(t, err, m.name)
		code[name] = tidied
	}
	return code
}

// buildCandidates links all packages into one binary, since linking is the slow part. It has a test
// for each, named after the package.
func buildCandidates(t *testing.T, scratch *repo.Repo, packages []string) string {
	var imports, tests strings.Builder
	for _, pkg := range packages {
		fmt.Fprintf(&imports, "import %s %q\n", pkg, scratchModule+"/"+pkg)
		fmt.Fprintf(&tests, "func Test%s(t *testing.T) { %[1]s.TestRequirements(t) }\n", pkg)
	}
	source := "package all\nimport \"testing\"\n" + imports.String() + tests.String()
	require.NoError(t, gosource.Files{"all/all_test.go": source}.Write(scratch.Root))
	binary, err := buildTest(scratch, "all", t.TempDir())
	assert.NoError(t, err)
	return binary
}
