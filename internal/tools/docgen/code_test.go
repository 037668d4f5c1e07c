package docgen

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
)

var samplePackage = gosource.Files{
	"x/a.go": `package x

const (
	// header starts every script.
	header = "-- release\n"
	query  = "\n\tUPDATE stock\n\t  SET n = 1\n"
	cycle  = cycle
)

var script = redis.NewScript(header + "return 1")

// Lock is a lock.
type Lock[T any] struct{}

func (l *Lock[T]) Unlock() int { return 1 }
func (l *Lock[T]) Close()      {}
func (o other) Close()         {}
`,
	"x/a_test.go": `package x_test

type Lock int

func Example() {
	setUp()
	if ok {
		work()
	}
	// Output: done
}
`,
}

func TestCodeSelection(t *testing.T) {
	g := newTestGenerator(t, samplePackage)
	for _, tc := range []struct{ args, language, want string }{
		{"x#Lock", "go", "// Lock is a lock.\ntype Lock[T any] struct{}"},
		{"x/a_test.go#Lock", "go", "type Lock int"},
		{"x/a_test.go", "go", strings.TrimSpace(samplePackage["x/a_test.go"])},
		{"x#header", "go", "// header starts every script.\nheader = \"-- release\\n\""},
		{"x#Lock.Unlock", "go", "func (l *Lock[T]) Unlock() int { return 1 }"},
		{"x#Unlock body", "go", "return 1"},
		{"x#Example body", "go", "setUp()\nif ok {\n\twork()\n}"},
		{"x#Example from if ok", "go", "if ok {\n\twork()\n}"},
		{"x#Example from work", "go", "work()"},
		{"x#header,script lua", "lua", "-- release\n\n-- release\nreturn 1"},
		{"x#query sql", "sql", "UPDATE stock\n  SET n = 1"},
	} {
		got, err := renderMarker(g, "code "+tc.args)
		require.NoError(t, err, tc.args)
		assert.Equal(t, fence(tc.language, tc.want), got, tc.args)
	}
}

func TestCodeSelectionErrors(t *testing.T) {
	g := newTestGenerator(t, samplePackage)
	for args, want := range map[string]string{
		"x":                   "names no declaration",
		"x/b.go":              "b.go",
		"x/b.go#Lock":         "b.go",
		"x#Missing":           "no declaration named Missing",
		"x#Close":             "Close is ambiguous",
		"x#Lock body":         "Lock is not a function",
		"x#Lock lua":          "Lock is not a string constant",
		"x#cycle lua":         "nested too deeply",
		"x#Example from rest": `0 statements in Example start with "rest"`,
		"x#Example lines 1-2": `unknown option "lines 1-2"`,
	} {
		_, err := renderMarker(g, "code "+args)
		assert.ErrorContains(t, err, want, args)
	}
}

func TestDiff(t *testing.T) {
	g := newTestGenerator(t, gosource.Files{"x/a.go": `package x

func first() {
	connect()
	acquire()
	work()
}

func second() {
	connect()
	acquire()
	watch(work)
}
`})
	got, err := renderMarker(g, "diff x first second")
	require.NoError(t, err)
	assert.Equal(t, fence("diff", " acquire()\n-work()\n+watch(work)"), got)

	_, err = renderMarker(g, "diff x first third")
	assert.ErrorContains(t, err, "no declaration named third")
}
