package runscenarios

import (
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

func recordedTimelines(t *testing.T, r *repo.Repo, ch repo.Chapter) string {
	return repotest.ReadFile(t, r.Path(ch.Dir+"/testdata/timelines.txt"))
}

func tour(t *testing.T, r *repo.Repo, chapters ...string) string {
	t.Helper()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("sh is not installed")
	}
	var out strings.Builder
	require.NoError(t, Tour(r, chapters, &out))
	return out.String()
}

func TestTourShowsTheTitleTimelinesAndNextSteps(t *testing.T) {
	r := repotest.Real(t)
	for i, ch := range r.Chapters {
		text := tour(t, r, ch.Number)
		title := gosource.Lines(text)[1]
		heading := gosource.Lines(repotest.ReadFile(t, r.Path(ch.Dir+"/README.md")))[0]
		assert.Equal(t, heading, "# "+title)
		assert.Contains(t, text, fmt.Sprintf("chapter %d of %d", i+1, len(r.Chapters)))
		assert.Contains(t, text, recordedTimelines(t, r, ch))
		assert.Contains(t, text, "make exercise CH="+ch.Number)
		assert.Contains(t, text, "make break CH="+ch.Number)
		assert.Empty(t, term.TooWide(text))

		if i+1 < len(r.Chapters) {
			assert.Contains(t, text, "make tour CH="+r.Chapters[i+1].Number)
		} else {
			assert.NotContains(t, text, "make tour")
		}
	}
}

func TestTourFollowsItsArguments(t *testing.T) {
	r := repotest.Real(t)
	assert.Equal(t, tour(t, r, "02")+tour(t, r, "01"), tour(t, r, "2", "01"))
	assert.Equal(t, len(r.Chapters), strings.Count(tour(t, r), "Next steps"))
	assert.ErrorIs(t, Tour(r, []string{"99"}, io.Discard), ErrReported)
}

func TestTourNeedsNoShell(t *testing.T) {
	r := repotest.Real(t)
	t.Setenv("PATH", t.TempDir())
	var all, one strings.Builder
	require.NoError(t, Tour(r, nil, &all))
	for _, ch := range r.Chapters {
		assert.Contains(t, all.String(), recordedTimelines(t, r, ch))
	}
	require.NoError(t, Tour(r, []string{"3"}, &one))
	assert.Equal(t, "Chapter 03-safe-release\n\n"+recordedTimelines(t, r, r.Chapters[2]), one.String())
	assert.ErrorContains(t, Tour(r, []string{"99"}, io.Discard), `no chapter "99"`)
}

func TestRecordedTimelinesCoverEveryScenario(t *testing.T) {
	r := repotest.Real(t)
	for _, ch := range r.Chapters {
		text := recordedTimelines(t, r, ch)
		command := regexp.MustCompile(`(?m)^\$ go test .*` + ch.Dir + ` -run (\w+)`)
		var recorded []string
		for _, match := range command.FindAllStringSubmatch(text, -1) {
			recorded = append(recorded, match[1])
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
