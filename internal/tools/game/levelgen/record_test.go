package levelgen

import (
	"bytes"
	"flag"
	"fmt"
	"html"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/tools/game"
)

const (
	levelsFile = repoRoot + "docs/play/levels.js"
	pageFile   = repoRoot + "docs/play/index.html"
)

var (
	levelsFlag   = flag.String("levels", "", "check "+levelsFile+", or write it")
	replaysFlag  = flag.Int("ways", 50, "number of random schedules to replay per level")
	scheduleFlag = flag.String("way", "", "level/schedule for TestWay to print, such as 2/AAtBA")
)

func TestMain(m *testing.M) {
	sim.TuneProcess()
	m.Run()
}

// TestLevels records every level and compares or updates the generated files.
func TestLevels(t *testing.T) {
	if *levelsFlag == "" {
		t.Skip("run by make check and make gen")
	}
	var levels []game.Level
	for _, spec := range Specs {
		levels = append(levels, spec.Record(t))
	}
	text, err := game.Encode(levels)
	require.NoError(t, err)
	wholeFile := regexp.MustCompile(`(?s)^.*$`)
	checkOrUpdate(t, levelsFile, wholeFile, text)

	// Readers without JavaScript see the timeline of the release race.
	res := Specs[1].play(t, "AAtBA")
	picture := html.EscapeString(timeline.Render(res.history, res.finding, term.NoColour))
	checkOrUpdate(t, pageFile, regexp.MustCompile(`(?s)<pre id="picture">.*?</pre>`),
		[]byte("<pre id=\"picture\">\n"+picture+"</pre>"))
}

// checkOrUpdate requires the matching part of a file to equal want, or rewrites it with
// -levels=write.
func checkOrUpdate(t *testing.T, name string, part *regexp.Regexp, want []byte) {
	t.Helper()
	current, err := os.ReadFile(name)
	require.NoError(t, err)
	updated := part.ReplaceAllLiteral(current, want)
	switch {
	case bytes.Equal(current, updated):
	case *levelsFlag == "write":
		require.NoError(t, os.WriteFile(name, updated, 0o644))
		fmt.Println(name, "updated")
	default:
		t.Errorf("%s is out of date: run make gen and review the diff", name)
	}
}

func readLevels(t *testing.T) []game.Level {
	t.Helper()
	levels, err := game.Read(levelsFile)
	require.NoError(t, err)
	require.Len(t, levels, len(Specs))
	return levels
}

func TestRecordingMatchesRandomReplays(t *testing.T) {
	for i, l := range readLevels(t) {
		t.Run(fmt.Sprint(i+1), func(t *testing.T) {
			complete := l.Complete()
			for range *replaysFlag {
				schedule := complete[rand.IntN(len(complete))]
				var recorded [][]string
				for _, row := range l.States[schedule].Rows {
					recorded = append(recorded, l.Rows[row])
				}
				res := Specs[i].play(t, schedule)
				rows, violation := res.rows()
				require.Equal(t, recorded, rows, schedule)
				require.Equal(t, l.States[schedule].Violation, violation+1, schedule)
				require.Empty(t, res.next, schedule)
				if violation < 0 && !Specs[i].sells {
					require.False(t, res.history.EndsBlocked(),
						"%s: safe only because it blocks everyone", schedule)
				}
			}
		})
	}
}

// TestWay prints the timeline of the schedule given by -way. Players share this command, so its
// names must not change.
func TestWay(t *testing.T) {
	if *scheduleFlag == "" {
		t.Skip("needs -way")
	}
	level, schedule, _ := strings.Cut(*scheduleFlag, "/")
	number, err := strconv.Atoi(level)
	if err != nil || number < 1 || number > len(Specs) {
		t.Fatalf("-way=%s: want level/schedule, such as 2/AAtBA, with a level from 1 to %d",
			*scheduleFlag, len(Specs))
	}
	res := Specs[number-1].play(t, schedule)
	fmt.Print("\n", timeline.Render(res.history, res.finding, term.Stdout))
}

func TestShortestBreakingSchedules(t *testing.T) {
	want := []struct {
		schedule string
		verdict  sim.Verdict
	}{
		{"Aa", sim.Stuck},
		{"AAtBA", sim.DeletedOthers},
		{}, // safe
		{"AtB", sim.TwoHolders},
		{"AatBAB", sim.StaleWrite},
		{}, // safe
	}
	for i, l := range readLevels(t) {
		breaking := l.Breaking("")
		if want[i].schedule == "" {
			require.Empty(t, breaking)
			require.NotEmpty(t, l.Proof)
			continue
		}
		require.Equal(t, want[i].schedule, breaking[0])
		res := Specs[i].play(t, breaking[0])
		require.Equal(t, want[i].verdict, res.finding.Verdict)
		require.Equal(t, l.States[breaking[0]].Why, res.finding.Why)
		require.NotEmpty(t, l.Broken)
	}
}

func TestHighlightedCode(t *testing.T) {
	levels := readLevels(t)
	for _, tc := range []struct {
		level          int
		schedule, want string
	}{
		{1, "Aa", "PExpire("},
		{2, "AAtBA", "Del("},
		{3, "AA", "-- release:"},
		{5, "At", "-- renew:"},
		{6, "A", "-- acquire:"},
		{6, "AatBA", "if tonumber(fence) <"},
	} {
		l := levels[tc.level-1]
		span := l.Spans[l.States[tc.schedule].Spans["A"]]
		require.Contains(t, l.Code[span[0]], tc.want, "%d/%s", tc.level, tc.schedule)
	}
}

func TestSaleIsOfferedOnlyWhileInStock(t *testing.T) {
	for i, l := range readLevels(t) {
		if !Specs[i].sells {
			continue
		}
		require.Equal(t, "sells the item and releases", l.States["AA"].Action)
		require.Equal(t, "releases", l.States["AABB"].Action)
	}
}
