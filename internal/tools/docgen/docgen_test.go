package docgen

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

const (
	staleBlock = "<!-- gen:code 01-one#New -->\nstale\n<!-- /gen -->\n"
	freshBlock = "<!-- gen:code 01-one#New -->\n" +
		"```go\nfunc New() int { return 1 }\n```\n<!-- /gen -->\n"
)

func TestCheckReportsOutdatedBlocksAndWritesNothing(t *testing.T) {
	r := repotest.New(t, gosource.Files{
		"a.md":    staleBlock,
		"crlf.md": strings.ReplaceAll(freshBlock, "\n", "\r\n"),
	})
	var out strings.Builder
	require.EqualError(t, Check(r, nil, &out), "a.md is out of date: run make gen")
	assert.Contains(t, out.String(), "-stale\n+```go\n")
	assert.Equal(t, staleBlock, repotest.ReadFile(t, r.Path("a.md")))

	require.NoError(t, Update(r, nil, io.Discard))
	assert.NoError(t, Check(r, nil, io.Discard))
}

func TestUpdateWritesOnlyNamedPages(t *testing.T) {
	r := repotest.New(t, gosource.Files{"a.md": staleBlock, "01-one/README.md": staleBlock})
	require.NoError(t, Update(r, []string{"./01-one"}, io.Discard))
	assert.Equal(t, freshBlock, repotest.ReadFile(t, r.Path("01-one/README.md")))
	assert.Equal(t, staleBlock, repotest.ReadFile(t, r.Path("a.md")))
	assert.ErrorIs(t, Update(r, []string{"missing.md"}, io.Discard), os.ErrNotExist)
}

func TestNothingIsWrittenIfABlockIsBad(t *testing.T) {
	for _, tc := range []struct{ bad, want string }{
		{"a\n<!-- gen:code 01-one#New -->\nprose\n", "a.md:2: block has no <!-- /gen -->"},
		{"a\n\n<!-- /gen -->\n", "a.md:3: expected <!-- gen:KIND ARGS -->"},
		{"<!-- gen:matrix\n<!-- /gen -->\n", "a.md:1: expected <!-- gen:KIND ARGS -->"},
		{"<!-- gen:poem -->\nold\n<!-- /gen -->\n", `a.md:1: unknown kind "poem"`},
	} {
		r := repotest.New(t, gosource.Files{"a.md": tc.bad + staleBlock, "b.md": staleBlock})
		assert.ErrorContains(t, Update(r, nil, io.Discard), tc.want)
		assert.Equal(t, tc.bad+staleBlock, repotest.ReadFile(t, r.Path("a.md")))
		assert.Equal(t, staleBlock, repotest.ReadFile(t, r.Path("b.md")))
	}
}

func TestMarkersInCodeBlocksAreIgnored(t *testing.T) {
	r := repotest.New(t, gosource.Files{"a.md": "````markdown\n```\n<!-- gen:poem -->\n````\n"})
	assert.NoError(t, Check(r, nil, io.Discard))
}

func TestConcurrentEditIsNotOverwritten(t *testing.T) {
	r := repotest.New(t, gosource.Files{"a.md": "just saved"})
	err := edit{file: "a.md", before: "one", after: "two"}.apply(r)
	assert.ErrorContains(t, err, "a.md was edited during generation")
	assert.Equal(t, "just saved", repotest.ReadFile(t, r.Path("a.md")))
}

func TestFenceIsLongerThanFencesInside(t *testing.T) {
	assert.Equal(t, "````text\n```\n````\n", fence("text", "```\n\n"))
}
