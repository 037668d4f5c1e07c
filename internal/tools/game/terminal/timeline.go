package main

import (
	"fmt"
	"slices"
	"strings"

	"example.com/redislock/internal/tools/game"
)

const lineWidth = 80

// columnOffsets says where each column starts. B's longer labels extend into C's column, which is
// empty in those rows because C acts only after the last move.
var columnOffsets = [game.NumColumns]int{
	game.ColumnTime:  3,
	game.ColumnA:     9,
	game.ColumnB:     33,
	game.ColumnC:     48,
	game.ColumnRedis: 70,
}

// timeline renders the rows of a schedule under a header, and marks the violation with ">>".
func timeline(l game.Level, schedule string) string {
	state := l.States[schedule]
	header := []string{"time", "A", "B", "", "Redis"}
	involvesC := func(row int) bool { return l.Rows[row][game.ColumnC] != "" }
	if slices.ContainsFunc(state.Rows, involvesC) {
		header[game.ColumnC] = "C"
	}

	var out strings.Builder
	out.WriteString(formatRow("", header))
	if schedule == "" {
		out.WriteString(formatRow("", []string{game.ColumnTime: "0s", game.ColumnRedis: "free"}))
	}
	for i, row := range state.Rows {
		marker := ""
		if i+1 == state.Violation {
			marker = ">>"
		}
		out.WriteString(formatRow(marker, l.Rows[row]))
	}
	return out.String()
}

// formatRow returns a line that starts with marker and has each cell at its column's offset.
func formatRow(marker string, cells []string) string {
	line := []rune(fmt.Sprintf("%-*s", lineWidth, marker))
	for column, cell := range cells {
		copy(line[columnOffsets[column]:], []rune(cell))
	}
	return strings.TrimRight(string(line), " ") + "\n"
}
