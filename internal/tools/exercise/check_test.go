package exercise

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

// candidate is a solution and the verdict that it deserves.
type candidate struct {
	name    string
	code    string
	failure string // part of the judge's output, or "" if the solution is correct
}

func TestJudges(t *testing.T) {
	if os.Getenv("REDISLOCK_LONG") == "" {
		t.Skip("slow; run it with: go run ./internal/gen exercises")
	}
	for _, ch := range repotest.Real(t).Chapters {
		t.Run(ch.Number, func(t *testing.T) {
			require.NotEmpty(t, mistakes[ch.Number])
			e := loadInScratchModule(t, ch.Number)
			all := candidates(t, e)
			binary := buildCandidates(t, e, all)
			for i, c := range all {
				t.Run(c.name, func(t *testing.T) {
					output, status, err := e.repo.Exec(repo.CleanEnv(), binary,
						"-test.timeout=2m", fmt.Sprintf("-test.run=^Test%d$", i))
					require.NoError(t, err)
					report := e.condense(output)
					t.Log("\n" + report)
					assert.Equal(t, c.failure == "", status == 0, "whether it is accepted")
					assert.Contains(t, report, c.failure)
					if strings.HasSuffix(c.failure, "FAILED") {
						assert.NotContains(t, report, "panic")
						assert.Empty(t, term.TooWide(report))
					}
				})
			}
			if !t.Failed() {
				fmt.Printf("%s  accepts both solutions, rejects the skeleton and %d mistakes\n",
					ch.Number, len(mistakes[ch.Number]))
			}
		})
	}
}

func candidates(t *testing.T, e *Exercise) []candidate {
	skeleton, err := e.skeleton()
	require.NoError(t, err)
	alternative := repotest.ReadFile(t, "chapters/"+e.number+"/testdata/alternative.go")
	all := []candidate{
		{name: "reference", code: e.reference},
		{name: "alternative", code: alternative},
		{name: "skeleton", code: skeleton[solutionFile], failure: "not implemented"},
	}
	for _, m := range mistakes[e.number] {
		code := e.reference
		for _, edit := range m.edits {
			require.Equal(t, 1, strings.Count(code, edit.old), "%s: %q", m.name, edit.old)
			code = strings.Replace(code, edit.old, edit.new, 1)
		}
		all = append(all, candidate{name: m.name, code: code, failure: m.violates + " ... FAILED"})
	}
	return all
}

// buildCandidates links all candidates into one binary, since linking is the slow part. Its Test0
// judges the first candidate, Test1 the second, and so on.
func buildCandidates(t *testing.T, e *Exercise, all []candidate) string {
	skeleton, err := e.skeleton()
	require.NoError(t, err)
	files := gosource.Files{}
	var imports, tests strings.Builder
	for i, c := range all {
		pkg := fmt.Sprint("candidate", i)
		files[pkg+"/lock.go"] = c.code
		files[pkg+"/requirements.go"] = skeleton[testFile]
		fmt.Fprintf(&imports, "import %s %q\n", pkg, scratchModule+"/"+pkg)
		fmt.Fprintf(&tests, "func Test%d(t *testing.T) { %s.TestRequirements(t) }\n", i, pkg)
	}
	header := "package all\nimport \"testing\"\n"
	files["all/all_test.go"] = header + imports.String() + tests.String()
	require.NoError(t, files.Write(e.repo.Root))
	binary, err := buildTest(e.repo, "all", t.TempDir())
	require.NoError(t, err)
	return binary
}
