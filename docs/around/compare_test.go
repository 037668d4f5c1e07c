package around_test

import (
	"fmt"

	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/story"
)

// dir is this package's directory, relative to the repository's root.
const dir = "docs/around"

// onTwoServers runs handler on server A at 0 s and on server B at 1.5 s.
func onTwoServers(name string, handler func(*server)) story.Variant {
	return story.Variant{Name: name, Steps: func(stage *story.Stage) {
		shop := newShop()
		a := &server{Actor: stage.Actor("A"), shop: shop, ownItem: "chair"}
		b := &server{Actor: stage.Actor("B"), shop: shop, ownItem: "table"}
		go handler(a)
		stage.At(1.5)
		go handler(b)
		stage.At(60)
	}}
}

// recordStep adds a timeline row that the checks ignore.
func recordStep(a *story.Actor, text string) {
	a.Record(sim.Event{Kind: sim.Read, Text: text})
}

// recordEffect adds a timeline row for an effect, such as "sold", that must happen exactly once.
func recordEffect(a *story.Actor, effect, text string) {
	a.Record(sim.Event{Kind: sim.Write, Key: effect, Text: text, Outcome: sim.OK})
}

// checkExactlyOnce reports a repeated or missing effect.
func checkExactlyOnce(h *sim.History) sim.Finding {
	var first *sim.Event
	for i, e := range h.Events {
		if e.Kind != sim.Write {
			continue
		}
		if first == nil {
			first = &e
			continue
		}
		why := fmt.Sprintf("by %s at %v, and by %s at %v.", first.Client, first.At, e.Client, e.At)
		return sim.Finding{Verdict: sim.Verdict(e.Key + " twice"), EventIndex: i, Why: why}
	}
	if first == nil {
		return sim.Finding{Verdict: "not done", EventIndex: -1, Why: "no server completed the work."}
	}
	return sim.Finding{Verdict: sim.Safe, EventIndex: -1}
}

// checkNoContention reports a command that found the lock held by another client.
func checkNoContention(h *sim.History) sim.Finding {
	for i, e := range h.Events {
		if e.Kind == sim.Command && e.Before != "" && e.Before != e.Client {
			why := fmt.Sprintf("%s is blocked by %s's sale of another item.", e.Client, e.Before)
			return sim.Finding{Verdict: "waits", EventIndex: i, Why: why}
		}
	}
	return sim.Finding{Verdict: sim.Safe, EventIndex: -1}
}
