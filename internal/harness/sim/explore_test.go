package sim

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Schedules such as "A.A.t.B" use the notation that Replay documents.

func exploreOnce(t *testing.T, p Plan) Report {
	t.Helper()
	return Once(t, func() Report { return Explore(t, p) })
}

func withCrash(p Plan) Plan {
	p.Budget.Crashes = 1
	return p
}

func withLostReply(p Plan) Plan {
	p.Budget.LostReplies = 1
	return p
}

func withOutage(p Plan) Plan {
	p.Budget.Outages = 1
	return p
}

func withEmptyRestart(p Plan) Plan {
	p.Budget.EmptyRestarts = 1
	return p
}

// nextSteps returns the steps that can follow a schedule, separated by spaces.
func nextSteps(t *testing.T, p Plan, steps string) string {
	return strings.Join(p.run(t, parseSchedule(steps)).next, " ")
}

func stateAfter(t *testing.T, p Plan, steps string) string {
	return p.run(t, parseSchedule(steps)).state
}

func verdicts(r Report) []Verdict {
	all := []Verdict{}
	for _, c := range r.Shortest {
		all = append(all, c.Finding.Verdict)
	}
	return all
}

// The search finds exactly each toy lock's bugs, and every counterexample can be replayed.
func TestExploreFinds(t *testing.T) {
	for _, tt := range []struct {
		name     string
		plan     Plan
		shortest string
		want     []Verdict
	}{
		{"correct", withCrash(toyPlan("AB", correct)), "", nil},
		{"blind delete", withCrash(toyPlan("AB", blindDelete)), "A.A.t.B.A", []Verdict{DeletedOthers}},
		{"get then del", toyPlan("AB", getThenDel), "A.A.A.t.B.A", []Verdict{DeletedOthers}},
		{"no exclusion", toyPlan("AB", noExclusion), "A.B", []Verdict{TwoValidLeases}},
		{"two commands", withCrash(toyPlan("AB", twoCommands)), "A.A!", []Verdict{LeftNoTTL}},
		{"never released", toyPlan("A", neverReleased), "A.A", []Verdict{Stuck}},
		{"a reply is lost", withLostReply(toyPlan("AB", correct)), "A~.w.A", []Verdict{Stuck}},
		{"a majority", quorumPlan("AB", 2, 2), "", nil},
		{"a quorum one short", quorumPlan("AB", 2, 1), "A1.B1.B2.A2", []Verdict{TwoValidLeases}},
		{"a stale write", lostUpdatePlan, "A.B.A.B", []Verdict{StaleWrite}},

		{
			"correct renewal",
			watchdogPlan("AB", toyWatchdog{script: extendOwn}),
			"", nil,
		},
		{
			"renewal without token check",
			watchdogPlan("AB", toyWatchdog{script: extendAny}),
			"A.w.A.A'.B.w.A", []Verdict{RenewedOthers},
		},
		{
			"renewal by SET",
			watchdogPlan("AB", toyWatchdog{script: extendSet}),
			"A.t.A'", []Verdict{Revived, RenewedOthers},
		},
		{
			"leaked watchdog",
			watchdogPlan("AB", toyWatchdog{script: extendOwn, leaks: true}),
			"A.A.A", []Verdict{RenewsLate},
		},
		{
			"no deadline",
			watchdogPlan("AB", toyWatchdog{script: extendOwn, neverCancels: true}),
			"A.B", []Verdict{OutlivesKey},
		},
	} {
		if RaceDetector && tt.plan.Budget.Crashes > 0 {
			continue // the race detector keeps memory for every schedule
		}
		t.Run(tt.name, func(t *testing.T) {
			r := exploreOnce(t, tt.plan)
			require.True(t, r.Exhaustive)
			require.ElementsMatch(t, tt.want, verdicts(r))
			for i, c := range r.Shortest {
				h, f := Replay(t, tt.plan, c.Schedule)
				require.Equal(t, c, Counterexample{c.Schedule, f, h})
				if i == 0 {
					require.Equal(t, tt.shortest, c.Schedule)
				}
			}
		})
	}
}

// The report does not depend on the number of CPUs.
func TestExploreIsDeterministic(t *testing.T) {
	p := watchdogPlan("AB", toyWatchdog{script: extendSet})
	if RaceDetector {
		p = toyPlan("AB", getThenDel)
	}
	first := Explore(t, p)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	again := Explore(t, p)
	first.Elapsed, again.Elapsed = 0, 0
	require.Equal(t, first, again)
}

func TestMaxSchedules(t *testing.T) {
	p := toyPlan("AB", correct)
	all := Explore(t, p)
	for _, limit := range []int{1, all.Schedules - 1, all.Schedules} {
		p.MaxSchedules = limit
		r := Explore(t, p)
		require.Equal(t, limit, r.Schedules)
		require.Equal(t, limit == all.Schedules, r.Exhaustive)
	}
}

// State merging and symmetry reduction find the same verdicts as the full search, with equally
// short counterexamples.
func TestMergingIsSound(t *testing.T) {
	if RaceDetector {
		t.Skip("too slow under the race detector")
	}
	expiresOnly := toyLock{acquire: setWithTTL, release: noRelease}
	for name, p := range map[string]Plan{
		"GET then DEL":          toyPlan("AB", getThenDel),
		"no exclusion":          toyPlan("AB", noExclusion),
		"two commands, a crash": withCrash(toyPlan("AB", twoCommands)),
		"stealing":              toyPlan("AB", stealing),
		"a lost reply":          withLostReply(toyPlan("AB", expiresOnly)),
		"a crash":               withCrash(toyPlan("AB", expiresOnly)),
		"a stale write":         lostUpdatePlan,
		"unchecked renewal":     watchdogPlan("AB", toyWatchdog{script: extendAny}),
		"renewal by SET":        watchdogPlan("AB", toyWatchdog{script: extendSet}),
		"two nodes":             quorumPlan("AB", 2, 1),
		"three nodes":           quorumPlan("A", 3, 2),
		"an outage":             withOutage(quorumPlanWithTTL(0, "AB", 2, 2)),
		"an empty restart":      withEmptyRestart(staggered(quorumPlanWithTTL(0, "AB", 2, 1))),
	} {
		t.Run(name, func(t *testing.T) {
			merged := Explore(t, p)
			p.noReduction = true
			full := Explore(t, p)
			require.True(t, full.Exhaustive)
			require.ElementsMatch(t, verdicts(full), verdicts(merged))
			require.Less(t, merged.Schedules, full.Schedules)
			for i, c := range merged.Shortest {
				require.Len(t, parseSchedule(c.Schedule), len(parseSchedule(full.Shortest[i].Schedule)),
					"shortest schedule for %s", c.Finding.Verdict)
			}
		})
	}
}

// A renewal is a step like any other request: it can be delayed past the expiry.
func TestRenewalsAreSteps(t *testing.T) {
	p := watchdogPlan("A", toyWatchdog{script: extendOwn})
	p.Budget.Renewals = 1
	require.Equal(t, "A t w", nextSteps(t, p, "A"))
	require.Equal(t, "A A' t", nextSteps(t, p, "A.w"), "the work, and the renewal")
	require.Equal(t, "A A'", nextSteps(t, p, "A.w.t"))
	require.Equal(t, stateAfter(t, p, "A.w.t"), stateAfter(t, p, "A.t"))

	h, _ := Replay(t, p, "A.w.t.A'")
	last := h.Events[len(h.Events)-1]
	require.Equal(t, "extend", last.Text)
	require.Equal(t, 30*sec, last.At)
	require.Equal(t, 20*sec, last.Late)

	p.Budget.Renewals = 0
	require.Equal(t, "A t", nextSteps(t, p, "A"))
	require.Equal(t, "A", nextSteps(t, p, "A.t"), "the renewal is lost")
}

// Two equal requests are not interchangeable, because the client may have timed out on one.
func TestSendTimeIsPartOfTheState(t *testing.T) {
	p := Plan{TTL: ttl, Budget: Budget{Renewals: 2}, Setup: func(w *World) []Process {
		a := w.AddClient("A", w.AddNode("Redis"))
		return []Process{{Client: a, Run: func() {
			_, _ = setWithTTL(a, tokenOf(1))
			w.Record(Event{Kind: Enter, Client: "A", Key: "k", LeaseEnd: Forever})
			for _, after := range []time.Duration{10 * sec, 12 * sec} {
				time.AfterFunc(after, func() {
					a.Redis().Eval(ctx, extendOwn, []string{"k"}, tokenOf(1), 60_000)
				})
			}
			a.Work()
		}}}
	}}
	require.Equal(t, "A A' A'' t", nextSteps(t, p, "A.w.w"))
	require.NotEqual(t, stateAfter(t, p, "A.w.w.A'"), stateAfter(t, p, "A.w.w.A''"))
}

// Each node's request is a separate step, and faults are offered only while the budget lasts.
func TestSeveralNodes(t *testing.T) {
	p := quorumPlan("AB", 3, 2)
	require.Equal(t, "A1 A2 A3", nextSteps(t, p, ""))
	p.Budget.Crashes, p.Budget.LostReplies = 1, 1
	require.Equal(t, "A1 A3 B1 B2 B3 t A1~ A3~ B1~ B2~ B3~ A! B!", nextSteps(t, p, "A2"))
	require.Equal(t, "B1 B2 B3 t B1~ B2~ B3~", nextSteps(t, p, "A2.A!"))
	require.Equal(t, "A3 B1 B2 B3 t A! B!", nextSteps(t, p, "A2.A1~"))

	h, f := Replay(t, p, "A3.B3.A1.A2.B1.B2")
	var nodes string
	for _, e := range h.Events {
		if e.Kind == Command {
			nodes += e.Node
		}
	}
	require.Equal(t, "N3N3N1N2N1N2", nodes)
	require.Equal(t, Safe, f.Verdict)
	require.ErrorContains(t, p.run(t, parseSchedule("A1.C")).err,
		`schedule A1.C: step 2 is "C", want one of ["A2" "A3" "B1"`)
}

// The state depends on what each node replied, not on the order between nodes.
func TestNodesCommute(t *testing.T) {
	p := quorumPlan("AB", 3, 2)
	state := func(schedule string) string { return stateAfter(t, p, schedule) }
	require.Equal(t, state("A1.A2"), state("A2.A1"))
	require.Equal(t, state("A1.A2.A3"), state("A3.A1.A2"))
	require.Equal(t, state("A1.A2.B3"), state("A2.B3.A1"))
	require.NotEqual(t, state("A1.B1"), state("A1.B2"))
	require.NotEqual(t, state("A1.A2.B1.B2"), state("A1.B1.B2.A2"))
}

// The names of concurrent requests to one node do not depend on goroutine scheduling.
func TestRequestsToOneNode(t *testing.T) {
	p := Plan{TTL: ttl, Setup: func(w *World) []Process {
		a := w.AddClient("A", w.AddNode("Redis"))
		return []Process{{Client: a, Run: func() {
			for _, key := range []string{"j", "k", "i"} {
				go a.Redis().Get(ctx, key)
			}
			a.Work()
		}}}
	}}
	require.Equal(t, "A A' A'' A'''", nextSteps(t, p, ""))
	for range 10 {
		h, _ := Replay(t, p, "A'''.A'.A'")
		var keys string
		for _, e := range h.Events {
			keys += e.Key
		}
		require.Equal(t, "kij", keys)
	}
}

func TestWaitStepEndsWhenTheProgramReturns(t *testing.T) {
	p := Plan{TTL: ttl, MaxSchedules: 100, Setup: func(w *World) []Process {
		a := w.AddClient("A", w.AddNode("Redis"))
		return []Process{{Client: a, Run: func() { time.Sleep(7 * sec) }}}
	}}
	r := Explore(t, p)
	require.True(t, r.Exhaustive)
	require.Equal(t, 2, r.Schedules)
}

// A key without an owner, such as a fencing counter, is part of the state.
func TestCountersAreState(t *testing.T) {
	p := Plan{TTL: ttl, Setup: func(w *World) []Process {
		a := w.AddClient("A", w.AddNode("Redis"))
		return []Process{{Client: a, Run: func() {
			a.Redis().Eval(ctx, "redis.call('INCR', KEYS[2]); return 0", []string{"k", "count"})
		}}}
	}}
	require.Contains(t, stateAfter(t, p, "A"), "count = 1")
}

// A client's name is part of the state only if another client has seen its token.
func TestNamesInStates(t *testing.T) {
	var states []string
	for _, names := range [][]string{{"A", "B"}, {"BA", "A"}, {"A", "BA"}} {
		p := toyPlan("AB", correct)
		setup := p.Setup
		p.Setup = func(w *World) []Process {
			all := setup(w)
			for i := range all {
				all[i].Client.name = names[i]
			}
			return all
		}
		states = append(states, p.run(t, schedule{names[0], names[0], names[1]}).state)
	}
	require.Equal(t, states[0], states[1])
	require.Equal(t, states[0], states[2])

	state := toyPlan("ABC", stealing).run(t, parseSchedule("A.A.B.B")).state
	require.Contains(t, state, "A: ")
	require.NotContains(t, state, "B: ")
}

// Keys without a TTL keep this search small.
func TestQuorumToleratesAnOutageAndALostReply(t *testing.T) {
	if RaceDetector {
		t.Skip("too slow under the race detector")
	}
	p := quorumPlanWithTTL(0, "AB", 3, 2)
	p.Budget.Outages, p.Budget.LostReplies = 1, 1
	r := exploreOnce(t, p)
	require.True(t, r.Exhaustive)
	require.Empty(t, r.Shortest)
}
