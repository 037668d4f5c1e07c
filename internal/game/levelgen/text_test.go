package levelgen

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/game"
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
