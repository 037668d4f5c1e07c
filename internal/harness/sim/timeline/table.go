package timeline

import (
	"slices"
	"strings"

	"example.com/redislock/internal/harness/sim"
)

// maxClientColumns is the number of clients that fit side by side. More share a single column.
const maxClientColumns = 4

// line is a table row: a cell for the time, one per client column, and one for the key.
type line struct {
	cells     []string
	markers   []string // the cells of a continuation line, if a label has to be wrapped
	violation bool
}

// table builds the lines of a timeline.
type table struct {
	history  *sim.History
	shared   bool // all clients share one column
	status   map[string]clientStatus
	lastTime string
	lines    []line
}

// tabulate returns the lines of a timeline, starting with the header.
func tabulate(h *sim.History, f sim.Finding) []line {
	t := &table{
		history: h,
		shared:  len(h.Clients) > maxClientColumns,
		status:  map[string]clientStatus{},
	}
	t.addHeader()
	for _, r := range rows(h, f) {
		status := t.status[r.Client].after(r)
		if !r.hidden {
			t.addRow(r, status)
		}
		t.status[r.Client] = status
	}
	return t.lines
}

// addHeader leaves the key's column untitled until a row uses it.
func (t *table) addHeader() {
	clients := t.history.Clients
	if t.shared {
		clients = []string{"clients"}
	}
	cells := slices.Concat([]string{"time"}, clients, []string{""})
	t.lines = []line{{cells: cells, markers: make([]string, len(cells))}}
}

// addRow appends a line for r. status is that of r's client after the event.
func (t *table) addRow(r row, status clientStatus) {
	header := t.lines[0].cells
	markers := make([]string, len(header))
	if !t.shared {
		for i, client := range t.history.Clients {
			markers[i+1] = t.status[client].marker()
		}
	}

	cells := slices.Clone(markers)
	if now := timeLabel(r.At); now != t.lastTime {
		cells[0] = now
		t.lastTime = now
	}
	keyCell := t.keyCell(r)
	if column, ok := t.columnOf(r.Client); ok {
		cells[column] = printable(t.clientCell(r, status))
	} else if keyCell == "" { // a node's fault, for example
		keyCell = strings.TrimSpace(r.Node + " " + r.clientLabel())
	}
	if keyCell != "" {
		cells[len(cells)-1] = printable(keyCell)
		header[len(header)-1] = printable(t.keyTitle())
	}
	t.lines = append(t.lines, line{cells: cells, markers: markers, violation: r.violation})
}

func (t *table) columnOf(client string) (column int, ok bool) {
	if t.shared {
		return 1, client != ""
	}
	i := slices.Index(t.history.Clients, client)
	return i + 1, i >= 0
}

func (t *table) clientCell(r row, status clientStatus) string {
	label := r.clientLabel()
	switch {
	case t.shared && r.enters:
		return r.Client + ": " + label + ", enters"
	case t.shared:
		return r.Client + ": " + label
	case status.depth > 0:
		return "┃ " + label
	}
	return label
}

func (t *table) keyCell(r row) string {
	label := r.keyLabel()
	if label == "" || len(t.history.Nodes) <= 1 {
		return label
	}
	return strings.Join(r.nodes, " ") + ": " + label
}

// keyTitle returns the title of the last column: the key's name, if there is only one node.
func (t *table) keyTitle() string {
	if len(t.history.Nodes) == 1 {
		for _, e := range t.history.Events {
			if e.Key != "" && e.Kind != sim.Read && e.Kind != sim.Write {
				return e.Key
			}
		}
	}
	return "Redis"
}

// clientStatus determines the marker that fills a client's column in other clients' rows.
type clientStatus struct {
	depth   int // nesting depth in the critical section
	paused  bool
	crashed bool
}

// after returns the status that results from one of the client's rows.
func (s clientStatus) after(r row) clientStatus {
	fault := r.Kind == sim.Fault
	switch {
	case r.Kind == sim.Enter || r.enters:
		return clientStatus{depth: s.depth + 1}
	case r.Kind == sim.Leave:
		s.depth = max(0, s.depth-1)
	case fault && r.Text == sim.Crashes:
		return clientStatus{crashed: true}
	case fault && (r.Text == sim.Freezes || strings.HasPrefix(r.Text, sim.Pauses)):
		s.paused = true
	case fault && (r.Text == sim.Thaws || r.Text == sim.Resumes):
		s.paused = false
	}
	return s
}

func (s clientStatus) marker() string {
	switch {
	case s.crashed:
		return "†"
	case s.depth > 0 && s.paused:
		return "┃ ‖"
	case s.depth > 0:
		return "┃"
	case s.paused:
		return "‖"
	}
	return ""
}
