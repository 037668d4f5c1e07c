package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/game"
)

func readLevels(t *testing.T) []game.Level {
	t.Helper()
	levels, err := game.Read("../../../../" + levelsFile)
	require.NoError(t, err)
	return levels
}

// inputFor returns the keyboard input that plays a schedule.
func inputFor(l game.Level, schedule string) string {
	text := ""
	for i, move := range schedule {
		text += fmt.Sprintln(slices.Index(l.Moves(schedule[:i]), string(move)) + 1)
	}
	return text
}

func TestEveryLevelReachesItsVerdict(t *testing.T) {
	levels := readLevels(t)
	for i, l := range levels {
		schedule, want := l.Complete()[0], "This schedule is safe."
		if breaking := l.Breaking(""); len(breaking) > 0 {
			schedule, want = breaking[0], "You broke it."
		}
		var out strings.Builder
		playFrom(levels, i, strings.NewReader("what?\nh\n"+inputFor(l, schedule)), &out)
		require.Contains(t, out.String(), l.Goal)
		require.Contains(t, out.String(), want)
		require.NotContains(t, out.String(), "{1}")
	}
}

func TestUndoContinueAndQuit(t *testing.T) {
	levels := readLevels(t)
	var out strings.Builder
	const moveAndUndo, nextLevel, quit, ignoredMove = "1\nu\n", "\n", "q\n", "1\n"
	input := moveAndUndo + inputFor(levels[0], "Aa") + nextLevel + quit + ignoredMove
	playFrom(levels, 0, strings.NewReader(input), &out)
	require.Equal(t, 1, strings.Count(out.String(), "You broke it."))
	require.Equal(t, 1, strings.Count(out.String(), levels[1].Goal))
	require.NotContains(t, out.String(), levels[2].Goal)
}

func TestHintAfterBreakingTheLock(t *testing.T) {
	levels := readLevels(t)
	var out strings.Builder
	playFrom(levels, 0, strings.NewReader(inputFor(levels[0], "Aa")+"h\n"), &out)
	require.Contains(t, out.String(), "You have already broken it.")
}

func TestUndoAdviceLeadsToTheLastChance(t *testing.T) {
	l := readLevels(t)[1]
	require.Equal(t, "You cannot break it from here. Undo 1 move.", hint(l, "At"))
	require.Equal(t, "You cannot break it from here. Undo 3 moves.", hint(l, "AtBA"))
}

func TestUnavailableMovesAndBadInputAreExplained(t *testing.T) {
	var out strings.Builder
	playFrom(readLevels(t), 4, strings.NewReader("7\n"), &out)
	require.Contains(t, out.String(), "  -  A cannot freeze (it has not started yet)\n")
	require.Contains(t, out.String(), "  -  30 seconds pass (unavailable: no key to expire)\n")
	require.Contains(t, out.String(), `"7" is not one of the choices.`)
}

func TestTimelinesFit80ColumnsWithoutOverlap(t *testing.T) {
	for _, l := range readLevels(t) {
		for schedule, state := range l.States {
			lines := strings.Split(timeline(l, schedule), "\n")
			for _, line := range lines {
				require.LessOrEqual(t, utf8.RuneCountInString(line), 80, line)
			}
			body := lines[1:] // without the header
			for i, row := range state.Rows {
				for _, cell := range l.Rows[row] {
					require.Contains(t, body[i]+" ", cell+" ")
				}
			}
		}
	}
}

// A label of B's may extend under C's heading, but most of it must stay in B's column.
func TestClientCHasAColumnOfItsOwn(t *testing.T) {
	widthOfB := columnOffsets[game.ColumnC] - columnOffsets[game.ColumnB]
	for _, l := range readLevels(t) {
		for _, row := range l.Rows {
			label := row[game.ColumnB]
			require.Less(t, utf8.RuneCountInString(label), 2*widthOfB, "%q reads as C's", label)
		}
	}
}
