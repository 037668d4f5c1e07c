package judge

import (
	"fmt"
	"strings"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/term"
)

// progress returns a requirement's entry in the list, with room for the verdict after its last word.
func progress(n, total int, statement string) string {
	room := strings.Repeat("_", len(" ... FAILED"))
	entry := labelled(fmt.Sprintf("%2d/%d  ", n, total), statement+room)
	return strings.TrimSuffix(entry, room+"\n") + " ... "
}

// describe returns the timeline so far, the scripts and the problem. It repeats the
// requirement, which a long timeline pushes off the screen.
func (tr *trial) describe(problem string) string {
	if tr.a.flooded() || tr.b.flooded() {
		tr.suspect("A loop does not wait between its commands, or waits only milliseconds.")
		return tr.explain(fmt.Sprintf("Your code sent over %d commands.", maxRequests))
	}
	return tr.timeline() + tr.scripts() + tr.explain(problem)
}

// wrappedNil is what fmt.Errorf prints for %w if the error is nil. It looks like a bug in the judge.
const wrappedNil = "%!w(<nil>)"

func (tr *trial) explain(problem string) string {
	problem = strings.ReplaceAll(problem, wrappedNil, "<nil>")
	return labelled("Requirement:  ", tr.statement+".") +
		labelled("Observed:     ", withoutScriptHash(problem)) +
		labelled("Likely cause: ", tr.cause)
}

// labelled wraps text into a column to the right of label.
func labelled(label, text string) string {
	indent := strings.Repeat(" ", len(label))
	return label + strings.TrimPrefix(term.Wrap(text, indent), indent)
}

func (tr *trial) timeline() string {
	history := tr.world.History()
	if len(history.Events) == 0 {
		return ""
	}
	const maxEvents = 60
	history.Events = history.Events[max(0, len(history.Events)-maxEvents):]
	for i := range history.Events {
		e := &history.Events[i]
		if e.Kind == sim.Command {
			relabel(e)
		}
		if e.Kind == sim.Command && e.Key != key {
			*e = withoutKeyState(*e)
		}
		if e.Kind == sim.Fault && e.Node != "" && len(history.Nodes) == 1 {
			e.Node = "Redis"
		}
	}
	noHighlight := sim.Finding{EventIndex: -1}
	return timeline.RenderEvents(history, noHighlight, term.NoColour) + "\n"
}

// withoutKeyState turns a command into a note. The last column shows the lock, so the owner and TTL
// of a counter or a stored value would mislead.
func withoutKeyState(e sim.Event) sim.Event {
	return sim.Event{At: e.At, Kind: sim.Fault, Client: e.Client, Text: e.Text + " → " + e.Reply}
}

// relabel rewrites what is easily misread in a command's row, or is too wide for a column.
func relabel(e *sim.Event) {
	if strings.HasPrefix(e.Text, "EVAL") {
		e.Text, _, _ = strings.Cut(e.Text, " ")
	}
	const maxReply = 20
	reply, lost := strings.CutSuffix(e.Reply, sim.LostSuffix)
	switch runes := []rune(reply); {
	case reply == "":
		reply = `""`
	case strings.HasPrefix(reply, "NOSCRIPT"): // Script.Run expects this, and then sends EVAL.
		reply = "not cached yet"
	case len(runes) > maxReply:
		reply = string(runes[:maxReply]) + "…"
	}
	if lost {
		reply += sim.LostSuffix
	}
	e.Reply = reply
}
