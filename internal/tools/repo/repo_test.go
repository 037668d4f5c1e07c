package repo_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo"
	"example.com/redislock/internal/tools/repo/repotest"
)

func TestChapterLookup(t *testing.T) {
	r := repotest.New(t, nil)
	ch, err := r.Chapter("2")
	require.NoError(t, err)
	assert.Equal(t, "02-two", ch.Dir)
	assert.Equal(t, "01", ch.Previous)
	assert.Equal(t, "00", r.Chapters[0].Previous)

	_, err = r.Chapter("7")
	assert.EqualError(t, err, `no chapter "7"; choose from 01, 02`)
}

func TestFeaturedScenarioIsFirstAndLimitsAreLast(t *testing.T) {
	r := repotest.New(t, gosource.Files{"01-one/a_test.go": `package one_test

func TestNotAScenario(t *testing.T) {
	// It does not call story.Run(t, ...).
}

func TestCrash(test *testing.T) {
	scenario := story.Scenario{Summary: "Neither Featured: true nor KnownLimit: true."}
	story.Run(test, scenario)
}
`, "01-one/b_test.go": "package one_test\n\nfunc TestHalfWritten("})
	assert.Equal(t, []string{"TestMutex", "TestCrash", "TestLateDel"}, r.Chapters[0].ScenarioTests())
}

func TestLineageMatchesTheChapters(t *testing.T) {
	r := repotest.Real(t)
	for _, ch := range r.Chapters[1:] {
		d, ok := repo.DerivationOf(ch.Dir)
		require.True(t, ok, "add %s to repo.Lineage", ch.Dir)
		assert.DirExists(t, r.Path(d.Base))
	}
}
