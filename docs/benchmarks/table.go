package main

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// table holds a benchmark's results. The first cell of a row is its name; the others are float64
// or string values.
type table struct {
	columns []column
	rows    [][]any
	notes   []string
}

type column struct {
	title  string
	format string // for numbers; empty in a text column
}

// The columns that several benchmarks share.
var (
	colLock     = column{title: "lock"}
	colVsRaw    = column{title: "× raw", format: "%.2f"}
	colMax      = column{title: "max", format: "%.0f"}
	colRequests = column{title: "requests", format: "%.1f"}
)

func newTable(columns ...column) *table { return &table{columns: columns} }

func (t *table) addRow(cells ...any) { t.rows = append(t.rows, cells) }

func (t *table) notef(format string, args ...any) {
	t.notes = append(t.notes, fmt.Sprintf(format, args...))
}

const allFailed = "every operation failed, so the row measures nothing"

// noteFailures reports failed operations. A few usually mean that the machine stalled.
func (t *table) noteFailures(name string, failed, total int) {
	if failed == total {
		t.notef("%s: %s.", name, allFailed)
	} else if failed > 0 {
		t.notef("%s: %d of %d operations failed.", name, failed, total)
	}
}

// value returns the number in a cell, or NaN if there is none.
func (t *table) value(rowName string, col column) float64 {
	i := slices.IndexFunc(t.rows, func(row []any) bool { return row[0] == rowName })
	j := slices.Index(t.columns, col)
	if i < 0 || j < 0 {
		return math.NaN()
	}
	n, ok := t.rows[i][j].(float64)
	if !ok {
		return math.NaN()
	}
	return n
}

// String renders the table as Markdown, padded so that it also reads well in a terminal.
func (t *table) String() string {
	const headerLines = 2 // the titles and the rule
	lines := make([]string, headerLines+len(t.rows))
	for j := range t.columns {
		for i, cell := range t.renderColumn(j) {
			lines[i] += "| " + cell + " "
		}
	}
	text := strings.Join(lines, "|\n") + "|\n"
	if len(t.notes) > 0 {
		text += "\n" + strings.Join(t.notes, "\n") + "\n"
	}
	return text
}

// renderColumn returns a column's title, rule and cells, all of the same width.
func (t *table) renderColumn(j int) []string {
	col := t.columns[j]
	cells := []string{col.title}
	for _, row := range t.rows {
		if n, ok := row[j].(float64); ok {
			cells = append(cells, fmt.Sprintf(col.format, n))
		} else {
			cells = append(cells, fmt.Sprint(row[j]))
		}
	}
	width := len("---") // the minimum, so that an empty column still has a rule
	for _, cell := range cells {
		width = max(width, utf8.RuneCountInString(cell))
	}
	padding := "%-*s"
	rule := strings.Repeat("-", width)
	if col.format != "" { // numbers are right-aligned
		padding = "%*s"
		rule = rule[1:] + ":"
	}
	for i, cell := range cells {
		cells[i] = fmt.Sprintf(padding, width, cell)
	}
	return slices.Insert(cells, 1, rule)
}
