package timeline

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/term"
)

// lateDelete is a history with every kind of marker, in which A deletes B's key.
func lateDelete() *sim.History {
	const set = "SET NX PX 30000"
	return history("AB",
		at(0, call("A", "TryLock 30s")),
		at(0, command("A", set, "OK", "", "A")),
		at(0, enter("A")),
		at(0, command("B", set, "nil", "A", "A")),
		at(0, busy("B")),
		at(29, leave("A")),
		at(29, fault("A", "pauses before DEL")),
		at(30, sim.Event{Kind: sim.Expire, Node: "Redis", Key: key, Before: "A", Text: "expired"}),
		at(30.5, command("B", set, "OK", "", "B")),
		at(30.5, enter("B")),
		at(32, fault("A", sim.Resumes)),
		at(32, command("A", "DEL", "1", "B", "")),
		at(33, on("Redis", fault("", "clock jumps by 10s"))),
		at(34, fault("B", sim.Crashes)),
		at(36, sim.Event{Kind: sim.Fault, Key: key, Text: "set", After: "outsider", TTL: sim.Forever}),
	)
}

func TestRender(t *testing.T) {
	assert.Equal(t, `
   time  A                      B                      lock:x
     0s  SET NX PX 30000 → OK                          A, TTL 30s
         ┃ enters
         ┃                      SET NX PX 30000 → nil  A, TTL 30s
         ┃                      ← busy
    29s  leaves
         pauses before DEL
    30s  ‖                                             expired
  30.5s  ‖                      SET NX PX 30000 → OK   B, TTL 30s
         ‖                      ┃ enters
    32s  resumes                ┃
>>       DEL → 1                ┃                      free
    33s                         ┃                      Redis clock jumps by 10s
    34s                         crashes
    36s                         †                      set: outsider, no TTL

wrong lock released: at 32s A deletes the key that B has held since 30.5s.
`, "\n"+render(lateDelete()))
}

func TestTable(t *testing.T) {
	h := lateDelete()
	cells, violation := Table(h, sim.Check(h))
	assert.Equal(t, []string{"0s", "SET NX PX 30000 → OK", "", "A, TTL 30s"}, cells[0])
	assert.Equal(t, []string{"", "DEL → 1", "┃", "free"}, cells[violation])

	_, violation = Table(h, sim.Finding{Verdict: sim.Safe, EventIndex: -1})
	assert.Equal(t, -1, violation)
}

func TestColourMarksOnlyViolationAndVerdict(t *testing.T) {
	h := lateDelete()
	coloured := Render(h, sim.Check(h), term.Colour)
	assert.Equal(t, 2, strings.Count(coloured, "\x1b[31;1m"))
	assert.Equal(t, 2, strings.Count(coloured, "\x1b[0m"))
	assert.Regexp(t, `(?m)^\x1b\[31;1m>> .*DEL → 1 .*free\x1b\[0m$`, coloured)
	assert.Equal(t, render(h), term.Plain(coloured))

	h = h.Until(0)
	assert.Regexp(t, `\n\n\x1b\[32;1msafe\x1b\[0m\n$`, Render(h, sim.Check(h), term.Colour))
	assert.Regexp(t, `\n\nsafe\n$`, render(h))
}

func TestKeyColumnNamesTheKeyOrTheNode(t *testing.T) {
	h := history("A",
		sim.Event{Kind: sim.Read, Client: "A", Key: "stock", Text: "reads stock: 1"},
		on("N1", command("A", "SET", "OK", "", "A")),
	)
	assert.Regexp(t, `^   time  A +lock:x\n.*\n.*  A, TTL 30s\n`, render(h))

	h.Nodes = []string{"N1", "N2"}
	assert.Regexp(t, `^   time  A +Redis\n.*\n.*  N1: A, TTL 30s\n`, render(h))
}

func TestAnyHistoryFitsATerminal(t *testing.T) {
	long := strings.Repeat("naïve words → ", 14) + strings.Repeat("x", 120) + "\n\x1b[31mred\xff"
	maxClients := 10
	if sim.RaceDetector {
		maxClients = 6
	}
	for clients := range maxClients + 1 {
		h := historyFilledWith(long, clients)
		for violation := -1; violation < len(h.Events); violation += 1 + clients {
			f := sim.Finding{Verdict: sim.TwoHolders, EventIndex: violation, Why: long}
			text := Render(h, f, term.NoColour)
			require.True(t, utf8.ValidString(text))
			require.Equal(t, violation >= 0, strings.Contains(text, "\n>>"))
			require.NotContains(t, text, "\x1b")
			require.Empty(t, term.TooWide(text), "%d clients", clients)
		}
	}
}

// historyFilledWith returns events of every kind, with long names and text in every field.
func historyFilledWith(text string, clients int) *sim.History {
	h := &sim.History{Nodes: []string{"a node with a very long name indeed"}}
	for i := range clients {
		h.Clients = append(h.Clients, fmt.Sprintf("client number %d with a long name", i+1))
	}
	kinds := []sim.Kind{
		sim.Call, sim.Return, sim.Enter, sim.Command, sim.Fault,
		sim.Expire, sim.Read, sim.Write, sim.Leave,
	}
	for i := range 10 * clients {
		e := sim.Event{
			At:   time.Duration(i*i*i) * 1234567 * time.Microsecond,
			Kind: kinds[i%len(kinds)],
			Node: h.Nodes[0], Key: text, Text: text, Reply: text, After: text,
			TTL: 123456789 * time.Microsecond,
		}
		if i%7 != 0 {
			e.Client = h.Clients[i%clients]
		}
		h.Events = append(h.Events, e)
	}
	return h
}

func TestManyClientsShareAColumn(t *testing.T) {
	h := history("ABCDE", at(0, enter("A")), at(1, leave("A")), at(2, enter("E")), at(2, busy("B")))
	assert.Equal(t, `
   time  clients
     0s  A: enters
     1s  A: leaves
     2s  E: enters
         B: ← busy

safe
`, "\n"+render(h))
}

func TestMarkerFollowsNestingAndCrashes(t *testing.T) {
	h := history("AB",
		enter("A"), enter("A"), leave("A"), busy("B"),
		leave("A"), busy("B"),
		enter("A"), enter("A"), fault("A", sim.Crashes), busy("B"),
		enter("A"), leave("A"), busy("B"),
	)
	var markers []string
	rows, _ := Table(h, sim.Check(h))
	for _, cells := range rows {
		if cells[2] == "← busy" {
			markers = append(markers, cells[1])
		}
	}
	assert.Equal(t, []string{"┃", "", "†", ""}, markers)
}
