package textdiff

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/term"
)

func TestWrapDiffLine(t *testing.T) {
	long := strings.Repeat("word ", 20)
	for line, continuation := range map[string]string{
		"+\tcall(" + long + ")":        "+        word ",
		"-\t// " + long:                "-    // word ",
		"     x " + long:               "         word ",
		"+" + strings.Repeat("é", 100): "+    " + strings.Repeat("é", 21),
	} {
		assert.Len(t, wrapDiffLine(line, 120), 1)
		parts := wrapDiffLine(line, term.Columns)
		require.Len(t, parts, 2)
		assert.Empty(t, term.TooWide(parts[0]))
		assert.True(t, strings.HasPrefix(parts[1], continuation), parts[1])
	}
}
