package locktest

import (
	"fmt"
	"runtime"
	"slices"
	"strings"

	"example.com/redislock/internal/sim"
	"example.com/redislock/internal/sim/timeline"
	"example.com/redislock/internal/term"
)

// The properties that a lock can violate.
const (
	safety   = "safety"
	liveness = "liveness"
)

// fail ends the trial with a diagnosis of the lock.
func (tr *trial) fail(property, observed string) {
	s := tr.scenario
	tr.stop(Failed, fmt.Sprintf("%slikely bug: %s\nfixed in:   chapter %s",
		tr.timeline(property+" violated", observed), s.bug, s.chapter))
}

// abort ends a trial that cannot be carried out.
func (tr *trial) abort(reason string) {
	tr.stop(Errored, tr.timeline("error", "the scenario could not be carried out")+reason)
}

// stop ends the scenario's goroutine, so it does not return.
func (tr *trial) stop(status Status, report string) {
	tr.setResult(status, report)
	runtime.Goexit()
}

// setResult keeps the first problem, since later ones are usually its consequences.
func (tr *trial) setResult(status Status, report string) {
	if tr.result.Status == Passed {
		tr.result = tr.scenario.result(status, report)
	}
}

// timeline renders the history so far, without idle clients, and highlights its last event.
func (tr *trial) timeline(verdict, why string) string {
	const maxEvents = 200 // A lock that spins produces thousands.
	history := tr.world.History()
	history.Events = history.Events[max(0, len(history.Events)-maxEvents):]
	if len(history.Events) == 0 {
		return verdict + ": " + why + "\n"
	}
	history.Clients = slices.DeleteFunc(history.Clients, func(name string) bool {
		byClient := func(e sim.Event) bool { return e.Client == name }
		return !slices.ContainsFunc(history.Events, byClient)
	})
	for i := range history.Events {
		abbreviateScript(&history.Events[i])
	}
	finding := sim.Finding{
		Verdict:    sim.Verdict(verdict),
		EventIndex: len(history.Events) - 1,
		Why:        why,
	}
	return timeline.Render(history, finding, term.NoColour)
}

// abbreviateScript drops a script's arguments, which are random and too wide for a lane.
func abbreviateScript(e *sim.Event) {
	if command, _, _ := strings.Cut(e.Text, " "); command == "EVAL" || command == "EVALSHA" {
		e.Text = command
	}
	e.Reply = strings.Replace(e.Reply, " No matching script. Please use EVAL.", "", 1)
}
