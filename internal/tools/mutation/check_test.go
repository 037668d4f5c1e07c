package mutation

import (
	"io"
	"maps"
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

// compilableRepo returns a module with one tiny chapter whose tests really run.
func compilableRepo(t *testing.T, extra gosource.Files) *repo.Repo {
	t.Helper()
	testenv.SkipUnlessLong(t)
	files := gosource.Files{
		"go.mod": "module example.com/tiny\n\ngo 1.26\n",
		"01-one/lock.go": `// Package one counts.
package one

import "errors"

func One() (int, error) { return 1, errors.ErrUnsupported }

func Two() int { return 2 }
`,
		"01-one/a_test.go": `package one

import "testing"

func TestOne(t *testing.T) { if n, err := One(); n != 1 || err == nil { t.Fatal(n) } }

func TestTwo(t *testing.T) { if Two() != 2 { t.Fatal(Two()) } }
`,
	}
	maps.Copy(files, extra)
	return repotest.Load(t, repotest.Dir(t, files))
}

func TestCheckAndShow(t *testing.T) {
	mutateTwo := func(body, test string) string {
		return "in Two\n- return 2\n+ " + body + "\nfails " + test + "\neffect Two is wrong.\n\n"
	}
	r := compilableRepo(t, gosource.Files{
		mutationsFile: mutateTwo("return 3", "TestTwo") +
			mutateTwo("return 1 + 1", "TestTwo") +
			mutateTwo("return 3", "TestMissing") +
			mutateTwo("return three", "TestTwo") +
			mutateTwo("panic(2)", "TestTwo"),
	})
	var out strings.Builder
	ch := r.Chapters[0]

	err := Check(r, ch, &out)
	assert.Equal(t, "chapter 01, mutation 1 (Two)\n  Two is wrong.\n  Caught by TestTwo.\n\n"+
		"To see a mutation's diff and its failing test: make mutate CH=01 N=1\n", out.String())
	assert.ErrorContains(t, err, "mutation 2 (Two): not caught")
	assert.ErrorContains(t, err, "mutation 3 (Two): not caught")
	assert.ErrorContains(t, err, "mutation 4 (Two): the mutated lock does not compile")
	assert.ErrorContains(t, err, "mutation 5 (Two): the tests panic")

	require.NoError(t, Show(r, ch, 1, &out, term.NoColour))
	assert.Regexp(t, `(?s)\+func Two\(\) int { return 3 }.*FAIL: TestTwo.*Two is wrong`, out.String())
	assert.ErrorContains(t, Show(r, ch, 6, &out, term.NoColour), "has mutations 1 to 5")

	code := repotest.ReadFile(t, r.Path("01-one/lock.go"))
	broken := strings.Replace(code, "return 2", "return 22", 1)
	require.NoError(t, gosource.Files{"01-one/lock.go": broken}.Write(r.Root))
	assert.ErrorContains(t, Check(r, ch, &out), "fails even without a mutation")
}

func TestEveryListedTestMustFailAndOthersMay(t *testing.T) {
	caughtBy := func(tests string) string {
		return "in Two\n- return 2\n+ return 3\nfails " + tests + "\neffect Two is wrong.\n\n"
	}
	r := compilableRepo(t, gosource.Files{
		"01-one/b_test.go": `package one

import "testing"

func TestEven(t *testing.T) { t.Run("two", func(t *testing.T) { if Two()%2 != 0 { t.Fail() } }) }

func TestPanics(t *testing.T) { if Two() != 2 { panic(Two()) } }
`,
		mutationsFile: caughtBy("TestTwo") +
			caughtBy("TestTwo TestEven/two") +
			caughtBy("TestTwo TestOne"),
	})
	assert.EqualError(t, Check(r, r.Chapters[0], io.Discard), "chapter 01, mutation 3 (Two): "+
		"not caught: TestOne passes, or is not one of the chapter's tests")
}

func TestGoCommandErrorIsNotATestFailure(t *testing.T) {
	r := repotest.New(t, gosource.Files{"go.mod": "module x\n\nno such directive\n"})
	_, err := testWith(r, nil, testPackages(r.Chapters[0]))
	assert.ErrorContains(t, err, "go test did not start:\ngo: errors parsing go.mod")
}

func TestOnlyTheNeededTestsAreCompiled(t *testing.T) {
	r := repotest.New(t, gosource.Files{
		"01-one/production/lock.go":          "package one\n",
		"01-one/production/lock_test.go":     "package one_test\nfunc TestUnlock() {}\n",
		"01-one/production/contract_test.go": "package one_test\nfunc TestContract() {}\n",
	})
	compiled := func(tests ...string) []string {
		args := selectTests(r, r.Chapters[0], Mutation{Dir: "01-one/production"}, tests)
		return args[:len(args)-1] // without -run
	}
	assert.Equal(t, []string{"./01-one/production/lock_test.go"}, compiled("TestUnlock"))
	assert.Equal(t, []string{"./01-one/production"}, compiled("TestContract/R4"))
	assert.Equal(t, []string{"./01-one/production"}, compiled("TestContract/R4", "TestUnlock"))
	assert.Equal(t, []string{"./01-one/production", "./01-one"}, compiled("TestUnlock", "TestDel"))
}
