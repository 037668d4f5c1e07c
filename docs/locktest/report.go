package locktest

import (
	"runtime"
	"slices"
	"strings"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/term"
)

// headings introduce the line that follows a timeline.
var headings = map[severity]string{
	leftover:     "after the scenario",
	weakness:     "liveness weakness",
	inconclusive: "error",
	liveness:     "liveness violated",
	safety:       "safety violated",
}

// observe returns a finding about the last event so far. What was observed may have further lines,
// such as a stack.
func (tr *trial) observe(s severity, c cause, observed string) finding {
	if tr.lacksScript() {
		c = scriptNotLoaded
	}
	line, details, _ := strings.Cut(observed, "\n")
	evidence := strings.TrimRight(tr.timeline(headings[s], line)+details, "\n")
	return finding{severity: s, cause: c, evidence: evidence}
}

// lacksScript reports whether a client has given up after a NOSCRIPT reply. A lock that loads its
// scripts under a sync.Once does that in every trial but the first, whatever the fault.
func (tr *trial) lacksScript() bool {
	events := tr.world.History().Events
	for i, e := range events {
		if !strings.HasPrefix(e.Reply, "NOSCRIPT") || strings.HasSuffix(e.Reply, sim.LostSuffix) {
			continue
		}
		continues := func(next sim.Event) bool {
			sendsOrIsStopped := next.Kind == sim.Command || next.Kind == sim.Fault
			return next.Client == e.Client && next.At-e.At < tr.tick() && sendsOrIsStopped
		}
		if !slices.ContainsFunc(events[i+1:], continues) {
			return true
		}
	}
	return false
}

// fail ends the trial with a diagnosis of the lock.
func (tr *trial) fail(s severity, c cause, observed string) { tr.stop(tr.observe(s, c, observed)) }

// abort ends a trial that cannot be carried out, for a reason that no chapter fixes.
func (tr *trial) abort(reason string) { tr.fail(inconclusive, unexplained(reason), reason) }

func unexplained(reason string) cause {
	line, _, _ := strings.Cut(reason, "\n")
	return cause{bug: line}
}

// stop ends the sequence's goroutine, so it does not return.
func (tr *trial) stop(f finding) {
	tr.conclude(f)
	runtime.Goexit()
}

// conclude keeps the first finding, since later ones are usually its consequences.
func (tr *trial) conclude(f finding) {
	select {
	case tr.outcome <- f:
	default:
	}
}

// timeline renders the history so far, without idle clients, and highlights its last event.
func (tr *trial) timeline(verdict, why string) string {
	const maxEvents = 200 // A lock that spins produces thousands.
	history := tr.world.History()
	history.Events = slices.Compact(history.Events)
	history.Events = history.Events[max(0, len(history.Events)-maxEvents):]
	conclusion := verdict + ": " + why + "\n"
	if len(history.Events) == 0 {
		return conclusion
	}
	history.Clients = slices.DeleteFunc(history.Clients, func(name string) bool {
		byClient := func(e sim.Event) bool { return e.Client == name }
		return !slices.ContainsFunc(history.Events, byClient)
	})
	for i := range history.Events {
		abbreviateScript(&history.Events[i])
		labelToken(&history.Events[i])
	}
	last := sim.Finding{EventIndex: len(history.Events) - 1}
	return timeline.RenderEvents(history, last, term.NoColour) + "\n" + conclusion
}

// abbreviateScript drops a script's source and arguments, which are too wide for a lane.
func abbreviateScript(e *sim.Event) {
	command, _, _ := strings.Cut(e.Text, " ")
	if command == "EVAL" || command == "EVALSHA" || command == "SCRIPT" {
		e.Text = command
	}
	e.Reply = strings.Replace(e.Reply, " No matching script. Please use EVAL.", "", 1)
}

// labelToken names the owner of a value that GET returned, whatever the format of the lock's
// tokens. A short value, such as a constant or a counter, says more than a label would.
func labelToken(e *sim.Event) {
	const maxShown = 8
	isValue := e.Text == "GET" && e.Before != "" && !strings.Contains(e.Reply, " ")
	if isValue && len(e.Reply) > maxShown {
		e.Reply = e.Before + "'s token"
	}
}
