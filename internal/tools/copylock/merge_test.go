package copylock

import (
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Files with many equal lines make git repeat some if it merges twice.
func TestMergeOnceCanBeRepeated(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	random := rand.New(rand.NewPCG(1, 2))
	with := func(lines []string, choices ...string) []string {
		lines = slices.Clone(lines)
		for _, line := range choices {
			lines = slices.Insert(lines, random.IntN(len(lines)+1), line)
		}
		return lines
	}
	text := func(lines []string) string { return strings.Join(lines, "\n") + "\n" }

	mergedTwice := 0
	for range 200 {
		lines := with(nil, "a", "b", "c", "d", "}", "}", "}", "", "", "")
		original, yours := text(lines), text(with(lines, "mine"))
		update := text(with(lines, "}", "", "new"))
		want, err := merge(yours, original, update)
		require.NoError(t, err)
		if conflictMarker.MatchString(want) {
			continue
		}
		if twice, _ := merge(want, original, update); twice != want {
			mergedTwice++
		}
		for _, start := range []string{yours, want} {
			got, err := mergeOnce(start, original, update)
			require.NoError(t, err)
			assert.Equal(t, want, got, "%q %q %q", yours, original, update)
		}
	}
	assert.Positive(t, mergedTwice)
}
