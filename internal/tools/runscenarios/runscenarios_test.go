package runscenarios

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/term"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

func recordedTimelines(t *testing.T, r *repo.Repo, ch repo.Chapter) string {
	return repotest.ReadFile(t, r.Path(ch.Dir+"/testdata/races.txt"))
}

func TestTourPrintsRecordedTimelines(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("sh is not installed")
	}
	r := repotest.Real(t)
	var out strings.Builder
	require.NoError(t, Tour(r, []string{"2", "01"}, &out))
	want := recordedTimelines(t, r, r.Chapters[1]) + recordedTimelines(t, r, r.Chapters[0])
	assert.Equal(t, want, out.String())
	assert.ErrorIs(t, Tour(r, []string{"9"}, &out), ErrReported)
}

func TestRecordedTimelinesCoverEveryScenario(t *testing.T) {
	r := repotest.Real(t)
	for i, ch := range r.Chapters {
		text := recordedTimelines(t, r, ch)
		assert.Contains(t, strings.ToLower(text), fmt.Sprintf("chapter %d of %d", i+1, len(r.Chapters)))
		assert.Empty(t, term.TooWide(text))

		command := regexp.MustCompile(`(?m)^\$ go test .*` + ch.Dir + ` -run (?:Test)?(\w+)`)
		var recorded []string
		for _, match := range command.FindAllStringSubmatch(text, -1) {
			recorded = append(recorded, "Test"+match[1])
		}
		require.NotEmpty(t, recorded, ch.Dir)
		require.ElementsMatch(t, ch.ScenarioTests(), recorded, ch.Dir)
		assert.Equal(t, ch.Scenarios[0].Test, recorded[0], "the featured scenario comes first")
	}
}

func TestStripTestStatus(t *testing.T) {
	const output = "=== RUN   TestX\n\none\n  two\n--- PASS: TestX (1s)\nPASS\nthree\nok  \tx\t1s\n"
	assert.Equal(t, "one\n  two\nthree", stripTestStatus(output))
}
