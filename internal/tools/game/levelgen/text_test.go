package levelgen

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/game"
)

var clientColumns = map[string]int{"A": game.ColumnA, "B": game.ColumnB}

// cells returns the labels in one column of a schedule's timeline, without the bar.
func cells(l game.Level, schedule string, column int) []string {
	var labels []string
	for _, row := range l.States[schedule].Rows {
		if label := strings.Trim(l.Rows[row][column], "┃‖† "); label != "" {
			labels = append(labels, label)
		}
	}
	return labels
}

// Levels 4 to 6 have no delayed commands, so the timeline shows how far each client has got.
func TestMarkerIsAtTheLatestScriptInTheTimeline(t *testing.T) {
	for i, l := range readLevels(t) {
		if !Specs[i].sells {
			continue
		}
		for schedule, state := range l.States {
			for client, span := range state.Spans {
				want := ""
				for _, label := range cells(l, schedule, clientColumns[client]) {
					if strings.HasPrefix(label, "write rejected") {
						want = "if tonumber(fence) <"
						break
					}
					if script, ok := strings.CutPrefix(label, "EVAL "); ok {
						want = "-- " + strings.Fields(script)[0]
					}
				}
				require.NotEmpty(t, want, "%d/%s", i+1, schedule)
				require.Contains(t, l.Code[l.Spans[span][0]], want, "%d/%s", i+1, schedule)
			}
		}
	}
}

func TestBusyIsAClientsLastRow(t *testing.T) {
	for i, l := range readLevels(t) {
		for schedule := range l.States {
			for _, column := range clientColumns {
				labels := cells(l, schedule, column)
				busy := slices.IndexFunc(labels, func(label string) bool {
					return strings.HasSuffix(label, "busy")
				})
				if busy >= 0 {
					require.Empty(t, labels[busy+1:], "%d/%s", i+1, schedule)
				}
			}
		}
	}
}

// transcript returns the clients' labels in some rows, one per line, such as "A: DEL → 1". It
// includes each expiry.
func transcript(l game.Level, rows []int) string {
	var text strings.Builder
	for _, row := range rows {
		for i, name := range []string{"A", "B", "C"} {
			if label := strings.Trim(l.Rows[row][game.ColumnA+i], "┃‖† "); label != "" {
				text.WriteString(name + ": " + label + "\n")
			}
		}
		if l.Rows[row][game.ColumnRedis] == "expired" {
			text.WriteString("expired\n")
		}
	}
	return text.String()
}

// clientNames replaces {1} and {2} as in [game.Text], and {paused} with the client that was frozen.
func clientNames(schedule string) *strings.Replacer {
	last, other := "A", "B"
	if game.LastMover(schedule) == "B" {
		last, other = other, last
	}
	paused := "A"
	if strings.Contains(schedule, game.FaultMove("B")) {
		paused = "B"
	}
	return strings.NewReplacer("{1}", last, "{2}", other, "{paused}", paused)
}

// Each case quotes a level's Broken, and gives the row that it blames.
func TestRedRowIsWhatTheVerdictBlames(t *testing.T) {
	blamed := map[int]struct{ quote, row string }{
		1: {"C still finds the lock busy", "C: ← busy\n"},
		2: {"The DEL removed {2}'s key", "{1}: DEL → 1\n"},
		4: {"Mutual exclusion is violated", "{1}: EVAL acquire → 1\n"},
		5: {"the paused client wrote", "{paused}: writes stock: 0\n"},
	}
	for i, l := range readLevels(t) {
		want := blamed[i+1]
		require.Contains(t, l.Broken, want.quote)
		for schedule, state := range l.States {
			if state.Violation == 0 {
				continue
			}
			require.True(t, state.Final, "%d/%s has a red row but no verdict", i+1, schedule)
			red := transcript(l, state.Rows[state.Violation-1:state.Violation])
			require.Equal(t, clientNames(schedule).Replace(want.row), red, "%d/%s", i+1, schedule)
		}
	}
}

// Each case quotes a level's Broken or Safe, and restates it as a pattern for the transcript.
func TestVerdictsAreTrueOfEverySchedule(t *testing.T) {
	const soldTwice = `writes stock: 0.*writes stock: 0`
	levels := readLevels(t)
	for _, tc := range []struct {
		level         int
		quote         string
		always, never string
	}{
		{1, "{1} crashed between SETNX and PEXPIRE", `{1}: SETNX → 1.*{1}: crashes`, `{1}: PEXP`},
		{1, "C still finds the lock busy", `C: ← busy`, `expired`},
		{1, "C acquires the lock", `C: enters`, ""},
		{
			2, "before its DEL arrived, the key expired and {2} acquired the lock",
			`{1}: GET → {1}'s token\nexpired\n{2}: SET.*{2}: enters.*{1}: DEL → 1`, "",
		},
		{2, "C acquires the lock before {2} has released it", `C: enters`, `{2}: DEL`},
		{4, "both clients sold the last item", soldTwice, ""},
		{4, "{2}'s key expired during its work", `{2}: reads.*expired.*{2}: writes`, ""},
		{5, "Both clients sold the last item", soldTwice, ""},
		{
			5, "The key expired during the pause, and the paused client wrote as soon as",
			`freezes.*expired.*resumes\n.: writes`, "",
		},
		{5, "sold only once", `writes stock: 0`, soldTwice},
		{6, "sold only once", `writes stock: 0`, soldTwice},
	} {
		l := levels[tc.level-1]
		require.Contains(t, l.Broken+l.Safe, tc.quote)
		aboutBroken := strings.Contains(l.Broken, tc.quote)
		for _, schedule := range l.Complete() {
			if broken := l.States[schedule].Violation > 0; broken != aboutBroken {
				continue
			}
			clients := clientNames(schedule)
			text := transcript(l, l.States[schedule].Rows)
			require.Regexp(t, "(?s)"+clients.Replace(tc.always), text, "%d/%s", tc.level, schedule)
			if tc.never != "" {
				require.NotRegexp(t, "(?s)"+clients.Replace(tc.never), text, "%d/%s", tc.level,
					schedule)
			}
		}
	}
}
