package levelgen

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/tools/game"
)

// Record plays every schedule of the level and returns all its states.
func (spec LevelSpec) Record(t *testing.T) game.Level {
	t.Helper()
	ch, _ := locks.ByNumber(spec.Lock)
	runs := spec.playAll(t)
	l := game.Level{Folder: ch.Dir, Text: spec.Text, States: map[string]game.State{}}
	var rows interner[[game.NumColumns]string]
	var origins interner[origin]
	var refusals interner[game.Refusal]
	for _, schedule := range slices.Sorted(maps.Keys(runs)) {
		res := runs[schedule]
		state := res.last
		state.Final = len(res.next) == 0
		state.Rows = []int{} // encoded as [], not null
		cells, violation := res.rows()
		for _, row := range cells {
			state.Rows = append(state.Rows, rows.intern([game.NumColumns]string(row)))
		}
		if violation >= 0 {
			state.Violation = violation + 1
			state.Why = res.finding.Why
		}
		if violation < 0 || !spec.sells { // no line of the lock causes a late sale
			state.Spans = map[string]int{}
			for _, name := range slices.Sorted(maps.Keys(res.origins)) {
				state.Spans[name] = origins.intern(res.origins[name])
			}
		}
		state.Refused = map[string]int{}
		for _, move := range slices.Sorted(maps.Keys(res.refused)) {
			state.Refused[move] = refusals.intern(res.refused[move])
		}
		l.States[schedule] = state
	}
	l.Refusals = refusals.values
	for _, row := range rows.values {
		l.Rows = append(l.Rows, row[:])
	}
	l.Code, l.Spans = excerpt(t, ch.Dir, origins.values)
	return l
}

// interner collects distinct values, so that each appears in levels.js only once.
type interner[T comparable] struct {
	values []T
}

// intern adds value if it is new, and returns its index.
func (in *interner[T]) intern(value T) int {
	if i := slices.Index(in.values, value); i >= 0 {
		return i
	}
	in.values = append(in.values, value)
	return len(in.values) - 1
}

// labels adapts the simulator's labels to the game, which has narrow columns and does not introduce
// quorums.
var labels = map[string]string{
	"┃ thaws": "┃ resumes",
	"┃ quorum: enters with fencing token 1": "┃ fencing token 1",
	"┃ quorum: enters with fencing token 2": "┃ fencing token 2",
	"EVAL acquire → 3 votes, counter 1":     "EVAL acquire → 1",
	"EVAL acquire → 3 votes, counter 2":     "EVAL acquire → 2",
	"┃ write rejected: fence 1 < 2":         "┃ write rejected: 1 < 2",
	"Unlock":                                "calls Release",
}

// rows returns the timeline, always with a column for C, and the index of the violation or -1.
func (res result) rows() (rows [][]string, violation int) {
	rows, violation = timeline.Table(res.history, res.finding)
	for i, row := range rows {
		if len(row) < game.NumColumns {
			row = slices.Insert(row, game.ColumnC, "")
		}
		for column, text := range row {
			if label, ok := labels[text]; ok {
				row[column] = label
			}
		}
		row[game.ColumnTime] = strings.TrimSuffix(row[game.ColumnTime], "0m0s") // 1h0m0s is 1h
		row[game.ColumnRedis] = strings.TrimPrefix(row[game.ColumnRedis], "N1 N2 N3: ")
		rows[i] = row
	}
	for i := len(rows) - 1; i > 0; i-- {
		if isCleanup(rows[i-1], rows[i]) {
			rows = slices.Delete(rows, i, i+1)
			if violation > i {
				violation--
			}
		}
	}
	return rows, violation
}

// isCleanup reports whether row is the release that follows a busy acquire in chapter 07. It undoes
// a minority of votes, so it would make no sense in the game, which draws the nodes as one Redis.
func isCleanup(previous, row []string) bool {
	column := slices.Index(previous, "EVAL acquire → busy")
	return column >= 0 && row[column] == "EVAL release → 0"
}
