package experiment

import (
	"maps"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
	"example.com/redislock/internal/tools/source"
)

// compilableRepo returns a module with one tiny chapter whose tests really run.
func compilableRepo(t *testing.T, extra source.Files) *repo.Repo {
	t.Helper()
	if os.Getenv("REDISLOCK_LONG") == "" {
		t.Skip("builds several test binaries; set REDISLOCK_LONG=1")
	}
	files := source.Files{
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

func TestWrongChapterSuggestsACommand(t *testing.T) {
	r := repotest.New(t, nil)
	assert.EqualError(t, Run(r, "break", nil),
		"break needs one chapter. For example: make break CH=03")
	assert.EqualError(t, Run(r, "diff", []string{"7"}),
		`no chapter "7"; choose from 01, 02. For example: make diff CH=03`)
	assert.EqualError(t, Run(r, "diff", []string{"1"}),
		"chapter 01 has no previous lock. Try: make diff CH=02")
}

func TestGoCommandErrorIsNotATestFailure(t *testing.T) {
	r := repotest.New(t, source.Files{"go.mod": "module x\n\nno such directive\n"})
	_, err := testWith(r, r.Chapters[0], r.Chapters[0].Code, "./01-one")
	assert.ErrorContains(t, err, "go test did not start:\ngo: errors parsing go.mod")
}
