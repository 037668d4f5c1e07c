package chapterdiff

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

// rewritten lists the declarations that each chapter changes on purpose. It shares the others with
// the chapter that it builds on.
var rewritten = map[string]string{
	"02": "Acquire Release Do",
	"03": "Acquire Release releaseTimeout Do retry",
	"04": "Acquire Do",
	"05": "acquireScript renewScript Acquire Release Renew TryLock Lease Lease.Context Lease.Run",
	"06": "ErrBusy Acquire Release Renew Watch TryLock WaitForLock Do Lease Lease.Unlock",
	"07": "acquireScript Acquire TryLock Do Lease Lease.Run",
}

// Each lock.go stands alone, so a fix to shared code has to be made in every chapter that has it.
func TestSharedDeclarationsAreEqual(t *testing.T) {
	for _, report := range findDrift(t, lessons(t, repotest.Real(t))) {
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
	reports := findDrift(t, lessons(t, repotest.Load(t, root)))
	require.Len(t, reports, 1)
	assert.Regexp(t, `(?s)--- a in 01, 03\n\+\+\+ a in 02\n.*-const a = 1\n\+const a = 2`, reports[0])
}

// lessons returns each chapter's lock.go.
func lessons(t *testing.T, r *repo.Repo) (all []member) {
	for _, ch := range r.Chapters {
		files, err := r.Lesson(ch.Dir)
		require.NoError(t, err)
		m := member{name: ch.Number, decls: declarations(t, files), own: rewritten[ch.Number]}
		if derivation, ok := repo.DerivationOf(ch.Dir); ok {
			m.base = derivation.Base[:2]
		}
		all = append(all, m)
	}
	return all
}
