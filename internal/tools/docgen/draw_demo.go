package docgen

import (
	"errors"
	"regexp"
	"strings"
)

// The failover demo prints a summary such as this, where +83 is the number of items oversold:
//
//	               00     01
//	2 failover      -    +83
var (
	demoHeaderLine = regexp.MustCompile(`(?m)^ {8,}\d\d( {2,}\d\d)*$`)
	demoResultLine = regexp.MustCompile(`(?m)^(\d \S.*?)((?: {2,}(?:safe|failed|-|\+\d+))+)$`)
)

type demoTable struct {
	locks []string
	rows  []demoRow
}

type demoRow struct {
	fault   string
	results []string // one for each lock
}

// parseDemoTable finds the demo's summary in a page. The demo needs real servers and its numbers
// vary, so the picture is drawn from the run that the page shows.
func parseDemoTable(page string) (demoTable, error) {
	table := demoTable{locks: strings.Fields(demoHeaderLine.FindString(page))}
	for _, match := range demoResultLine.FindAllStringSubmatch(page, -1) {
		table.rows = append(table.rows, demoRow{fault: match[1], results: strings.Fields(match[2])})
	}
	if len(table.locks) == 0 || len(table.rows) == 0 {
		return demoTable{}, errors.New("the page does not contain the demo's summary table")
	}
	return table, nil
}

// draw shows the table as a grid of coloured cells.
func (d demoTable) draw(t theme) string {
	const (
		left, top     = 122, 26
		width, height = 46, 34 // of a cell; narrow enough to stay legible on a phone
	)
	var c canvas
	for column, lock := range d.locks {
		if lock == "00" {
			lock = "mutex"
		}
		c.text(left+column*width+width/2, 16, t.text, lock, centered)
	}
	for i, row := range d.rows {
		y := top + i*height
		c.text(0, y+22, t.text, row.fault)
		for column, result := range row.results {
			x := left + column*width
			label, color, fill := demoCell(result, t)
			c.rect(x+2, y+2, width-4, height-4, fill)
			c.text(x+width/2, y+22, color, label, centered)
		}
	}
	return c.svg(left+len(d.locks)*width, top+len(d.rows)*height+4)
}

func demoCell(result string, t theme) (label, color, fill string) {
	switch result {
	case "safe":
		return "✓", white, green
	case "-":
		return "–", t.muted, t.surface
	default:
		return result, white, red
	}
}
