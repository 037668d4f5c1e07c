// Package timeline renders a simulated history as text.
//
// Time runs down. Each client has a column, and the last column shows the key's owner and TTL.
//
//	┃   the client is in the critical section
//	‖   the client is paused or frozen
//	†   the client has crashed
//	→   the reply to a command
//	←   the error that a call returned
//	>>  the violation, which the last line explains
//
// Rendering has three steps: rows.go merges events into rows, table.go puts their labels into
// cells, and layout.go fits the cells into the width of a terminal.
package timeline

import (
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/term"
)

// Render returns the timeline of a history, followed by the verdict.
func Render(h *sim.History, f sim.Finding, pen term.Pen) string {
	return RenderEvents(h, f, pen) + "\n" + verdict(f, term.Columns, pen)
}

// RenderEvents is Render without the verdict.
func RenderEvents(h *sim.History, f sim.Finding, pen term.Pen) string {
	return layout(tabulate(h, f), term.Columns, pen)
}

// Table returns a timeline's cells for other renderers: in each row the time, a cell per client,
// and the key. violation is the index of the violating row, or -1.
func Table(h *sim.History, f sim.Finding) (cells [][]string, violation int) {
	violation = -1
	for i, l := range tabulate(h, f)[1:] { // Skip the header.
		cells = append(cells, l.cells)
		if l.violation {
			violation = i
		}
	}
	return cells, violation
}

func verdict(f sim.Finding, width int, pen term.Pen) string {
	if f.Verdict == sim.Safe {
		return pen.Green(string(sim.Safe)) + "\n"
	}
	return pen.Red(wrap(string(f.Verdict)+": "+f.Why, width)) + "\n"
}
