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
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
	"example.com/redislock/internal/tools/textdiff"
)

// rewritten lists the declarations that each chapter changes on purpose. It shares the others with
// the chapter that it builds on.
var rewritten = map[string]string{
	"02": "Acquire Release Do",
	"03": "Acquire Release Do",
	"04": "Acquire Do",
	"05": "acquireScript renewScript Acquire Release Renew TryLock Lease Lease.Context Lease.Run",
	"06": "ErrBusy Acquire Release Renew Watch TryLock WaitForLock Do Lease Lease.Unlock",
	"07": "acquireScript Acquire TryLock Do Lease Lease.Run",
}

// Each lock.go stands alone, so a fix to shared code has to be made in every chapter that has it.
func TestSharedDeclarationsAreEqual(t *testing.T) {
	for _, report := range findDrift(t, repotest.Real(t)) {
		t.Error(report)
	}
}

func TestDriftNamesTheChaptersOnEachSide(t *testing.T) {
	const fixed, old = "package p\n\nconst a = 2\n", "package p\n\nconst a = 1\n"
	root := repotest.Dir(t, gosource.Files{
		"01-naive-setnx/lock.go":  old + "func Do() {}\n",
		"02-set-nx-px/lock.go":    fixed + "func Do(int) {}\n",
		"03-safe-release/lock.go": old,
	})
	reports := findDrift(t, repotest.Load(t, root))
	require.Len(t, reports, 1)
	assert.Regexp(t, `(?s)--- a in 01, 03\n\+\+\+ a in 02\n.*-const a = 1\n\+const a = 2`, reports[0])
}

// findDrift returns a diff for each version of a shared declaration that differs from the first.
func findDrift(t *testing.T, r *repo.Repo) (reports []string) {
	type family struct{ name, firstChapter string }
	families := map[[2]string]family{}           // by directory and name
	versions := map[family]map[string][]string{} // the chapters that have each text
	for _, ch := range r.Chapters {
		lesson, err := r.Lesson(ch.Dir)
		require.NoError(t, err)
		decls, err := lesson.Decls()
		require.NoError(t, err)
		derivation, _ := repo.DerivationOf(ch.Dir)
		for _, d := range decls {
			text := d.WithDoc() + "\n"
			f, inherited := families[[2]string{derivation.Base, d.Name}]
			if !inherited || slices.Contains(strings.Fields(rewritten[ch.Number]), d.Name) {
				assert.NotContains(t, versions[f], text, "%s does not rewrite %s", ch.Number, d.Name)
				f = family{d.Name, ch.Number}
				versions[f] = map[string][]string{}
			}
			families[[2]string{ch.Dir, d.Name}] = f
			versions[f][text] = append(versions[f][text], ch.Number)
		}
	}

	for f, chapters := range versions {
		side := func(text string) textdiff.Side {
			return textdiff.Side{Name: f.name + " in " + strings.Join(chapters[text], ", "), Text: text}
		}
		texts := slices.SortedFunc(maps.Keys(chapters), func(a, b string) int {
			return slices.Compare(chapters[a], chapters[b])
		})
		for _, text := range texts[1:] {
			reports = append(reports, fmt.Sprintf(
				"make this change in all of these chapters, or list it in rewritten:\n%s",
				textdiff.Unified(side(texts[0]), side(text))))
		}
	}
	return reports
}
