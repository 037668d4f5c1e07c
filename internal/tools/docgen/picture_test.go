package docgen

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/tools/gosource"
	"example.com/redislock/internal/tools/repo/repotest"
)

func TestRaceChartHighlightsTheViolation(t *testing.T) {
	r := sim.Record{
		Finding: sim.Finding{Verdict: sim.DeletedOthers, EventIndex: 2},
		History: &sim.History{Clients: []string{"A", "B"}, Events: []sim.Event{
			{Kind: sim.Command, Client: "A", Text: "SET NX", After: "A"},
			{Kind: sim.Enter, Client: "A"},
			{At: time.Second, Kind: sim.Command, Client: "B", Text: "DEL", Before: "A"},
			{At: 2 * time.Second, Kind: sim.Enter, Client: "B"},
		}},
	}
	svg := drawRace(r, light)
	assert.Regexp(t, light.danger+`[^>]*>DEL<`, svg)
	assert.Contains(t, svg, "two holders")

	r.Finding.Verdict = sim.Safe
	r.History.Events = r.History.Events[:3]
	assert.NotContains(t, drawRace(r, light), light.danger)
}

func TestCheckReportsOutdatedPicture(t *testing.T) {
	r := repotest.New(t, gosource.Files{"a.md": `<!-- gen:picture demo -->
<!-- /gen -->
                     00     01
1 steady           +771   safe
`})
	require.NoError(t, Update(r, nil, io.Discard))
	edited := strings.Replace(repotest.ReadFile(t, r.Path("a.md")), "771", "772", 1)
	require.NoError(t, gosource.Files{"a.md": edited}.Write(r.Root))

	assert.ErrorContains(t, Check(r, nil, io.Discard), "demo-light.svg is out of date")
	assert.Contains(t, repotest.ReadFile(t, r.Path("docs/pictures/demo-light.svg")), ">+771<")
}
