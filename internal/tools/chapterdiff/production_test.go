package chapterdiff

import (
	"go/token"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

// productionLocks lists how each production lock differs from its base on purpose.
var productionLocks = []member{
	{name: "04-watchdog/production"},
	{
		name: "03-safe-release/production", base: "04-watchdog/production",
		own: "New Locker Locker.attempt Locker.Do Lock Lock.Unlock Lock.Context Lock.Until " +
			"Lock.Extend ErrLockLost WithRenewEvery WithRequestTimeout WithMaxHold",
	},
	{
		name: "04-watchdog/fair", base: "04-watchdog/production",
		own:   "Locker Locker.TryLock Locker.Lock Locker.validate ErrNotAcquired",
		noted: "Locker.Do WithBackoff WithKeyPrefix",
	},
	{name: "05-reentrant/production", base: "04-watchdog/production", own: "Locker.attempt"},
	{
		name: "06-redlock/production", base: "04-watchdog/production",
		own: "New Locker Locker.attempt Locker.validate Locker.WaitForReleases ErrNotAcquired " +
			"WithRenewEvery",
		noted: "Locker.TryLock",
	},
	{
		name: "07-failover-demo/production", base: "06-redlock/production",
		own:   "Locker.attempt Locker.validate Lock",
		noted: "Locker.TryLock WithKeyPrefix",
	},
}

// lastParagraph matches the last of several paragraphs in a function's comment.
var lastParagraph = regexp.MustCompile(`(?m)^//\n(// .*\n)+func `)

// apiFiles are the files in which every production lock declares its API.
var apiFiles = []string{"errors.go", "lock.go", "locker.go", "options.go"}

// Each package repeats the API, so that its documentation is complete.
func TestProductionAPIsAreEqual(t *testing.T) {
	for _, report := range findAPIDrift(t, repotest.Real(t).Root, productionLocks) {
		t.Error(report)
	}
}

func TestEveryProductionLockIsCompared(t *testing.T) {
	for _, ch := range repotest.Real(t).Chapters {
		isListed := func(m member) bool { return m.name == ch.CodeDir }
		assert.True(t, ch.CodeDir == ch.Dir || slices.ContainsFunc(productionLocks, isListed), ch.Dir)
	}
}

func TestAPIDriftNamesThePackagesThatLackAChange(t *testing.T) {
	const old = "package p\n\n// A is old.\nfunc A() {}\n"
	members := []member{{name: "a"}, {name: "b", base: "a"}, {name: "c", base: "b"}}
	for changed, want := range map[string]string{
		strings.Replace(old, "old", "new", 1): `(?s)--- A in a, c\n\+\+\+ A in b\n.*\+// A is new`,
		old + "\nfunc WithB() {}\n":           `(?s)--- WithB in a, c\n\+\+\+ WithB in b\n.*\+func WithB`,
	} {
		root := repotest.Dir(t, gosource.Files{"a/lock.go": old, "b/lock.go": changed, "c/lock.go": old})
		reports := findAPIDrift(t, root, members)
		require.Len(t, reports, 1)
		assert.Regexp(t, want, reports[0])
	}
}

// findAPIDrift is like findDrift, but also reports an exported name that some members lack.
func findAPIDrift(t *testing.T, root string, members []member) []string {
	members = slices.Clone(members)
	missing := map[string]string{}
	for i, m := range members {
		files, err := gosource.ReadPackage(root + "/" + m.name)
		require.NoError(t, err)
		maps.DeleteFunc(files, func(name, _ string) bool { return !slices.Contains(apiFiles, name) })
		members[i].decls = declarations(t, files)
		for name := range strings.FieldsSeq(m.noted) {
			members[i].decls[name] = lastParagraph.ReplaceAllString(members[i].decls[name], "func ")
		}
		for name := range members[i].decls {
			if token.IsExported(name[strings.LastIndex(name, ".")+1:]) {
				missing[name] = "(missing)\n"
			}
		}
	}
	for i, m := range members {
		members[i].decls = maps.Clone(missing)
		maps.Copy(members[i].decls, m.decls)
	}
	return findDrift(t, members)
}
