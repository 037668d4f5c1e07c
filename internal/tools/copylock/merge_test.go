package copylock

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
)

// gitsMerge returns what git makes of each file.
func gitsMerge(t *testing.T, yours, original, update gosource.Files) gosource.Files {
	files := gosource.Files{}
	for name, text := range yours {
		var err error
		files[name], err = merge(text, withNewOrigin(original[name]), update[name])
		require.NoError(t, err)
	}
	return files
}

// Among equal lines, a file can look updated when it is not, and a second merge can repeat some.
func TestEachFileIsMergedExactlyOnce(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	with := func(text string, added ...string) string {
		lines := gosource.Lines(text)
		for _, line := range added {
			lines = slices.Insert(lines, random.IntN(len(lines)+1), line)
		}
		return strings.Join(lines, "\n") + "\n"
	}
	original, yours, update := gosource.Files{}, gosource.Files{}, gosource.Files{}
	for i := range 100 {
		name, common := fmt.Sprintf("monitor/%d.txt", i), with("", "a", "b", "}", "}", "}", "", "")
		original[name], update[name] = common, with(common, "}", "", "new")
		if i%2 == 0 {
			original[name], update[name] = with(common, "old\n}"), common
		}
		yours[name] = with(original[name], "mine")
	}
	f := newHistoryFixture(t)
	require.NoError(t, original.Write(f.repo.Path(monitorDir+"/..")))
	f.commit()
	f.mustLift(Options{With: "monitor"})
	require.NoError(t, yours.Write(f.dest))
	require.NoError(t, update.Write(f.repo.Path(monitorDir+"/..")))
	want := gitsMerge(t, yours, original, update)

	f.breakOffBeforeTheManifest(miniature, force)
	assert.Subset(t, f.copiedFiles(), want)
	_, _ = f.lift(force) // It fails if there are conflicts.
	assert.Subset(t, f.copiedFiles(), want)
}
