package reentrant_test

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/modelcheck"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
	"example.com/redislock/internal/harness/term"
	"example.com/redislock/internal/harness/testenv"
)

// allSchedules is a limit that the exhaustive searches do not reach.
const allSchedules = 100_000

// counterexamples maps each violation to the shortest schedule that causes it. [sim.Replay]
// explains the notation.
type counterexamples map[sim.Verdict]string

// Two owners each acquire twice and release twice, and the key can expire at any step. The
// production scripts are safe in every interleaving, and each naive protocol has a counterexample.
// Covers N2 in docs/faults.md.
func TestInterleavingsOfReentrantProtocols(t *testing.T) {
	if sim.RaceDetector {
		t.Skip("runs only Lua scripts, so the race detector has nothing to check")
	}
	s := captureScripts(t)
	tests := []struct {
		name      string
		workload  workload
		long      bool
		schedules int             // the shortest are tried first; 0 means all
		want      counterexamples // nil if the protocol is safe
	}{
		{name: "token list", workload: workload{protocol: tokenList(s)}},
		{
			name:     "token list, an old handle",
			workload: workload{protocol: tokenList(s), outerFirst: true},
			long:     true,
		},
		{
			name:     "token list, a crash",
			workload: workload{protocol: tokenList(s), crashes: 1},
			long:     true,
		},
		{
			name:     "token list, a renewal and a crash",
			workload: workload{protocol: tokenList(s), extend: s.extend, crashes: 1},
			long:     true,
		},
		{
			name:      "inner unlock deletes",
			workload:  workload{protocol: innerDeletes(s)},
			schedules: 100,
			want:      counterexamples{sim.TwoValidLeases: "A.A.A.B"},
		},
		{
			name:      "lock and counter in two keys",
			workload:  workload{protocol: twoKeys()},
			schedules: 1500,
			want: counterexamples{
				sim.TwoValidLeases: "A.t.B.B.B.B.B.A",
				sim.DeletedOthers:  "A.A.A.t.A.A.A.B.A",
				sim.RenewedOthers:  "A.A.A.A.A.t.B.B.A",
			},
		},
		{
			name:      "GET then SET",
			workload:  workload{protocol: getThenSet()},
			schedules: 1500,
			want: counterexamples{
				sim.DeletedOthers:  "A.t.A.A.t.B.A",
				sim.TwoValidLeases: "A.A.A.t.B.B.B.B.A",
				sim.RenewedOthers:  "A.A.A.A.A.t.B.A",
				sim.Revived:        "A.A.A.A.A.t.A",
			},
		},
		{
			name:      "a fresh UUID per call",
			workload:  workload{protocol: freshUUID(s)},
			schedules: 100,
			want:      counterexamples{sim.SelfBlocked: "A.A"},
		},
		{
			name:      "a local counter",
			workload:  workload{protocol: localCounter(s)},
			schedules: 100,
			want:      counterexamples{sim.TwoValidLeases: "A.t.B.B.A"},
		},
		{
			name:      "a hash with a counter and a lost reply",
			workload:  workload{protocol: hashCounter(), lostReplies: 1},
			schedules: 500,
			want:      counterexamples{sim.TwoValidLeases: "A.A.A~.w.A.B"},
		},
		{
			name:      "a hash with a counter and an old handle",
			workload:  workload{protocol: hashCounter(), outerFirst: true},
			schedules: 500,
			want:      counterexamples{sim.TwoValidLeases: "A.t.A.A.A.B"},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if tt.long {
				skipUnlessFullSize(t)
			}
			if tt.want == nil && testing.Short() {
				t.Skip("an exhaustive search is too slow for -short")
			}
			requireFinds(t, tt.workload.plan(cmp.Or(tt.schedules, allSchedules)), tt.want)
		})
	}
}

// The same search with the complete locks, including their watchdogs and deadlines.
// Covers N2 in docs/faults.md.
func TestExplore(t *testing.T) {
	modelcheck.RunOnBoth(t, modelcheck.Search{Lock: locks.Production05, Clients: 2, Nested: true})
}

func TestExploreLostReply(t *testing.T) {
	modelcheck.Run(t, modelcheck.Search{
		Lock:    locks.Small05,
		Clients: 2,
		Nested:  true,
		Budget:  sim.Budget{LostReplies: 1},
	})
}

func TestExploreRenewalAndCrash(t *testing.T) {
	skipUnlessFullSize(t)
	modelcheck.RunOnBoth(t, modelcheck.Search{
		Lock:    locks.Production05,
		Clients: 2,
		Nested:  true,
		Budget:  sim.Budget{Renewals: 1, Crashes: 1},
	})
}

// An exhaustive search cannot be scaled down, so REDISLOCK_LONG=0.1 skips it too.
func skipUnlessFullSize(t *testing.T) {
	if testenv.LongRunSize(1) == 0 {
		t.Skip("takes a minute; set REDISLOCK_LONG=1 to run it")
	}
}

// requireFinds runs the search and prints each counterexample's timeline. If none is expected,
// the search must be exhaustive.
func requireFinds(t *testing.T, plan sim.Plan, want counterexamples) {
	report := sim.Once(t, func() sim.Report { return sim.Explore(t, plan) })
	fmt.Fprintf(t.Output(), "Tried %d schedules of up to %d steps (%d states).\n",
		report.Schedules, report.Longest, report.States)
	found := counterexamples{}
	for _, c := range report.Shortest {
		found[c.Finding.Verdict] = c.Schedule
		fmt.Fprintf(t.Output(), "\n%s\n", timeline.Render(c.History, c.Finding, term.NoColour))
	}
	if len(want) > 0 {
		require.Equal(t, want, found)
		return
	}
	require.Empty(t, found)
	require.True(t, report.Exhaustive)
}
