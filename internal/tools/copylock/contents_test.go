package copylock

import (
	"go/ast"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
)

var productionLocks = []string{"03", "04", "fair", "05", "06", "07"}

func TestLiftCopiesOnlyTheSuitesThatItsLockRuns(t *testing.T) {
	suite := regexp.MustCompile(`\) (Run\w+)\(t `)
	for _, lock := range productionLocks {
		f := newRealFixture(t)
		f.mustLift(Options{Lock: lock})
		files, err := gosource.ReadPackage(f.path(suiteDir))
		require.NoError(t, err)
		var copied []string
		for _, text := range files {
			for _, match := range suite.FindAllStringSubmatch(text, -1) {
				copied = append(copied, "suite."+match[1])
			}
		}
		run := regexp.MustCompile(`suite\.Run\w+`).FindAllString(f.read("lock_test.go"), -1)
		assert.ElementsMatch(t, run, copied, lock)
	}
}

func TestLiftedTestsCallThePackageLock(t *testing.T) {
	for _, lock := range productionLocks {
		f := newRealFixture(t)
		f.mustLift(Options{Lock: lock, Package: "lock"})
		test := f.read("lock_test.go")
		assert.Contains(t, test, "\n\t\"example.com/shop/internal/lock\"\n")

		decls, err := gosource.Files{"lock_test.go": test}.Decls()
		require.NoError(t, err)
		for _, d := range decls {
			assert.False(t, assigns(d, "lock"), "lock %s: rename the variable lock in %s", lock, d.Name)
		}
	}
}

func assigns(d gosource.Decl, variable string) bool {
	for node := range ast.Preorder(d.Node) {
		if assignment, ok := node.(*ast.AssignStmt); ok {
			for _, target := range assignment.Lhs {
				if ident, ok := target.(*ast.Ident); ok && ident.Name == variable {
					return true
				}
			}
		}
	}
	return false
}

func TestCopiedCodeRefersOnlyToWhatIsCopied(t *testing.T) {
	page := regexp.MustCompile(`[\w/.-]+\.md\b`)
	faultID := regexp.MustCompile(`//.*\b[A-Z]\d\d?\b`)
	chapter := regexp.MustCompile(`(?i).*chapter.*`)
	testName := regexp.MustCompile(`//.*?\b(Test[A-Z]\w+)`)
	for _, lock := range productionLocks {
		f := newRealFixture(t)
		f.mustLift(Options{Lock: lock, With: "monitor"})
		files := f.goFiles()
		var all string
		for _, text := range files {
			all += text
		}
		for name, text := range files {
			for _, page := range page.FindAllString(text, -1) {
				assert.FileExists(t, f.path(path.Join(path.Dir(name), page)), "lock %s: %s", lock, name)
			}
			assert.Empty(t, faultID.FindString(text), "lock %s: %s", lock, name)
			assert.Empty(t, chapter.FindString(text), "lock %s: %s", lock, name)
			for _, match := range testName.FindAllStringSubmatch(text, -1) {
				assert.Regexp(t, "func "+match[1], all, "lock %s: %s", lock, name)
			}
		}
	}
}

func TestSizeIsThatOfARealCopy(t *testing.T) {
	f := newRealFixture(t)
	f.mustLift(Options{Lock: "04"})
	var want Size
	for name := range f.moduleFiles() {
		name, inCopy := strings.CutPrefix(name, "internal/lock/")
		if !inCopy {
			continue
		}
		want.Files++
		if name != manifestFile {
			want.Lines += strings.Count(f.read(name), "\n")
		}
	}
	got, err := SizeOf(f.repo, "04-watchdog/production", "")
	require.NoError(t, err)
	assert.Equal(t, want.Files, got.Files)
	assert.InEpsilon(t, want.Lines, got.Lines, 0.001)
	assert.Less(t, got.CodeLines, got.Lines)
}
