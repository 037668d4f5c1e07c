package judge

import (
	"fmt"
	"strings"

	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
	"example.com/redislock/internal/term"
)

// describe returns the timeline so far, followed by the problem.
func (tr *trial) describe(problem string) string {
	if tr.a.flooded() || tr.b.flooded() {
		return fmt.Sprintf("Your code sent over %d commands. Does it loop without waiting?\n",
			maxRequests)
	}
	history := tr.world.History()
	if len(history.Events) == 0 {
		return term.Wrap(problem, "")
	}
	const maxEvents = 60
	history.Events = history.Events[max(0, len(history.Events)-maxEvents):]
	for i := range history.Events {
		e := &history.Events[i]
		abbreviate(e)
		if e.Kind == sim.Command && e.Key != key {
			*e = withoutKeyState(*e)
		}
		if e.Kind == sim.Fault && e.Node != "" && len(history.Nodes) == 1 {
			e.Node = "Redis"
		}
	}
	noHighlight := sim.Finding{EventIndex: -1}
	return timeline.RenderEvents(history, noHighlight, term.NoColour) + "\n" +
		term.Wrap(problem, "")
}

// withoutKeyState turns a command into a note. The last column shows the lock, so the owner and TTL
// of a counter or a stored value would mislead.
func withoutKeyState(e sim.Event) sim.Event {
	return sim.Event{At: e.At, Kind: sim.Fault, Client: e.Client, Text: e.Text + " → " + e.Reply}
}

// abbreviate drops what is too wide for a column: a script's arguments and the end of a long reply.
func abbreviate(e *sim.Event) {
	if strings.HasPrefix(e.Text, "EVAL") {
		e.Text, _, _ = strings.Cut(e.Text, " ")
	}
	e.Reply = strings.Replace(e.Reply, " No matching script. Please use EVAL.", "", 1)
	const maxReply = 20
	if reply := []rune(e.Reply); len(reply) > maxReply {
		e.Reply = string(reply[:maxReply]) + "…"
	}
}
