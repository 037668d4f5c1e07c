package chapterdiff

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

func diffOf(t *testing.T, r *repo.Repo, d repo.Derivation) string {
	var out strings.Builder
	require.NoError(t, Show(r, d, &out, term.NoColour))
	return out.String()
}

func TestDiffHidesMovesAndThePackageName(t *testing.T) {
	r := repotest.New(t, gosource.Files{
		"02-two/lock.go":  "package two\n\nfunc New() int { return 1 }\n",
		"01-one/old.go":   "package one\n\nfunc deleted() {}\n\n// Before.\nfunc moved() {}\n",
		"02-two/other.go": "package two\n\n// After.\nfunc moved() {}\n",
		"02-two/new.go":   "package two\n\nvar y int", // no final newline
	})
	assert.Equal(t, "--- 01-one (from other files)\n+++ 02-two/other.go\n"+
		"@@ -1,4 +1,4 @@\n package two\n \n-// Before.\n+// After.\n func moved() {}\n"+
		"\nNew, not shown\n  new.go\n\nRemoved\n  old.go\n\nUnchanged\n  lock.go\n",
		diffOf(t, r, repo.Derivation{Dir: "02-two", Base: "01-one"}))
}

func TestDiffComparesWithTheBaseAndStartsWithTheFix(t *testing.T) {
	r := repotest.New(t, gosource.Files{
		"03-three/lock.go": "package three\n\nfunc New() int { return 3 }\n",
		"03-three/z.go":    "package three\n\nfunc fix() {}\n",
	})
	d := repo.Derivation{Dir: "03-three", Base: "01-one", Fix: []string{"z.go"}}
	assert.Regexp(t, `(?s)^--- \(new file\).*\+func fix.*--- 01-one/lock.go`, diffOf(t, r, d))
}

func TestEveryChaptersDiffStartsWithItsFix(t *testing.T) {
	r := repotest.Real(t)
	for _, d := range repo.Lineage {
		if len(d.Fix) == 0 {
			continue
		}
		d.Dir, d.Base = repo.LockerDir(d.Dir), repo.LockerDir(d.Base)
		output := diffOf(t, r, d)
		assert.Equal(t, "+++ "+d.Dir+"/"+d.Fix[0], gosource.Lines(output)[1])
		assert.Empty(t, term.TooWide(output))
	}
}
