package chapterdiff

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
	"example.com/redislock/internal/tools/source"
)

func diffOf(t *testing.T, r *repo.Repo, ch repo.Chapter) string {
	var out strings.Builder
	require.NoError(t, Show(r, ch, &out, term.NoColour))
	return out.String()
}

func TestDiffHidesMovesAndThePackageName(t *testing.T) {
	r := repotest.New(t, source.Files{
		"02-two/lock.go":  "package two\n\nfunc New() int { return 1 }\n",
		"01-one/old.go":   "package one\n\nfunc deleted() {}\n\n// Before.\nfunc moved() {}\n",
		"02-two/other.go": "package two\n\n// After.\nfunc moved() {}\n",
		"02-two/new.go":   "package two\n\nvar y int", // no final newline
	})
	assert.Equal(t, "--- 01-one (from other files)\n+++ 02-two/other.go\n"+
		"@@ -1,4 +1,4 @@\n package two\n \n-// Before.\n+// After.\n func moved() {}\n"+
		"\nNew, not shown\n  new.go\n\nRemoved\n  old.go\n\nUnchanged\n  lock.go\n",
		diffOf(t, r, r.Chapters[1]))
}

func TestDiffFollowsThePackageComment(t *testing.T) {
	r := repotest.New(t, source.Files{
		"03-three/doc.go":  "// It builds on chapter 01. Start reading at z.go.\npackage three\n",
		"03-three/lock.go": "package three\n\nfunc New() int { return 3 }\n",
		"03-three/z.go":    "package three\n\nfunc fix() {}\n",
	})
	assert.Regexp(t, `(?s)^--- \(new file\).*\+func fix.*--- 01-one/lock.go`,
		diffOf(t, r, r.Chapters[2]))
}

func TestEveryChaptersDiffStartsWithItsFix(t *testing.T) {
	r := repotest.Real(t)
	assert.Equal(t, "04", r.Chapters[5].Base())
	for _, ch := range r.Chapters[1:] {
		fix := ch.FixFiles()
		require.NotEmpty(t, fix, `%s/doc.go must say "Start reading at FILE."`, ch.Dir)
		assert.Subset(t, ch.Code.Names(), fix)
		output := diffOf(t, r, ch)
		assert.Equal(t, "+++ "+ch.Dir+"/"+fix[0], source.Lines(output)[1])
		assert.Empty(t, term.TooWide(output))
	}
}
