package sim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// at sets the time of a hand-written event. Its key defaults to "k".
func at(second float64, e Event) Event {
	e.At = time.Duration(second * float64(time.Second))
	if e.Key == "" {
		e.Key = "k"
	}
	return e
}

func enter(c string) Event { return Event{Kind: Enter, Client: c} }

func enterUntil(c string, end float64) Event {
	return Event{Kind: Enter, Client: c, LeaseEnd: time.Duration(end * float64(time.Second))}
}

func leave(c string) Event { return Event{Kind: Leave, Client: c} }

func fault(c, text string) Event { return Event{Kind: Fault, Client: c, Text: text} }

func fails(c, text string) Event {
	return Event{Kind: Return, Client: c, Outcome: Failed, Text: text}
}

// command returns a command on node N that changes the key's owner from before to after.
func command(c, before, after string, ttl time.Duration) Event {
	return Event{Kind: Command, Client: c, Node: "N", Before: before, After: after, TTL: ttl}
}

func reads(c, resource string) Event { return Event{Kind: Read, Client: c, Key: resource} }

func writes(c, resource string) Event {
	return Event{Kind: Write, Client: c, Key: resource, Outcome: OK}
}

func withKey(key string, e Event) Event {
	e.Key = key
	return e
}

func on(node string, e Event) Event {
	e.Node = node
	return e
}

// The first cases are violations. The rest are similar histories that must be accepted.
func TestVerdicts(t *testing.T) {
	tests := []struct {
		name   string
		leases bool // use CheckLeases
		nodes  []string
		events []Event
		want   Verdict // Safe if empty
		event  int
		why    string
	}{
		{
			name:   "two clients in the critical section",
			want:   TwoHolders,
			event:  1,
			why:    "B enters at 31s while A is in the critical section.",
			events: []Event{at(0, enter("A")), at(31, enter("B"))},
		},
		{
			name:  "outer section still open after a nested one",
			want:  TwoHolders,
			event: 3,
			why:   "B enters at 4s while A is in the critical section.",
			events: []Event{
				at(1, enter("A")),
				at(2, enter("A")),
				at(3, leave("A")),
				at(4, enter("B")),
			},
		},
		{
			name:  "holder thaws before the other enters",
			want:  TwoHolders,
			event: 3,
			why:   "B enters at 4s while A is in the critical section.",
			events: []Event{
				at(1, enter("A")),
				at(2, fault("A", Freezes)),
				at(3, fault("A", Thaws)),
				at(4, enter("B")),
			},
		},
		{
			name:  "deleting another client's key",
			want:  DeletedOthers,
			event: 2,
			why:   "at 32s A deletes the key that B has held since 31s.",
			events: []Event{
				at(0, command("A", "", "A", ttl)),
				at(31, command("B", "", "B", ttl)),
				at(32, command("A", "B", "", 0)),
			},
		},
		{
			name:  "deleting another client's renewed key",
			want:  DeletedOthers,
			event: 2,
			why:   "at 9s A deletes the key that B has held since 1s.",
			events: []Event{
				at(1, command("B", "", "B", ttl)),
				at(5, command("B", "B", "B", ttl)),
				at(9, command("A", "B", "", 0)),
			},
		},
		{
			name:  "deleting an outsider's key",
			want:  DeletedOthers,
			event: 1,
			why:   "at 2s A deletes the key that outsider has held since 1s.",
			events: []Event{
				at(1, Event{Kind: Fault, Node: "N", Text: isSet, After: outsider, TTL: Forever}),
				at(2, command("A", outsider, "", 0)),
			},
		},
		{
			name:   "blocked by own key",
			want:   Stuck,
			event:  1,
			why:    "A finds the lock busy at 1s, but the key is its own.",
			events: []Event{at(0, command("A", "", "A", ttl)), at(1, fails("A", Busy))},
		},
		{
			name:  "blocked by own key while holding the lock",
			want:  SelfBlocked,
			event: 2,
			why:   "A finds the lock busy at 1s while holding it.",
			events: []Event{
				at(0, command("A", "", "A", ttl)),
				at(0, enter("A")),
				at(1, fails("A", Busy)),
			},
		},
		{
			name:  "blocked by a crashed client's key without TTL",
			want:  Stuck,
			event: 2,
			why:   "B finds the lock busy at 9s; A crashed and its key has no TTL.",
			events: []Event{
				at(0, command("A", "", "A", Forever)),
				at(1, fault("A", Crashes)),
				at(9, fails("B", Busy)),
			},
		},
		{
			name:  "blocked by own key on a quorum",
			want:  Stuck,
			event: 2,
			nodes: []string{"N", "O", "P"},
			why:   "A finds the lock busy at 2s, but the key is its own.",
			events: []Event{
				at(0, command("A", "", "A", ttl)),
				at(1, on("O", command("A", "", "A", ttl))),
				at(2, fails("A", Busy)),
			},
		},
		{
			name:   "blocked after every TTL has expired",
			want:   Stuck,
			event:  0,
			why:    "Z finds the lock busy at 1m0s, after every TTL has expired.",
			events: []Event{at(60, fails("Z", StillBusy))},
		},
		{
			name:  "lost update",
			want:  StaleWrite,
			event: 3,
			why:   "at 4s A overwrites the newer value that B wrote.",
			events: []Event{
				at(1, reads("A", "stock")),
				at(2, reads("B", "stock")),
				at(3, writes("B", "stock")),
				at(4, writes("A", "stock")),
			},
		},
		{
			name:  "blind write by a former holder",
			want:  StaleWrite,
			event: 5,
			why:   "at 5s A overwrites the newer value that B wrote.",
			events: []Event{
				at(0, enter("A")),
				at(1, fault("A", Freezes)),
				at(2, enter("B")),
				at(3, writes("B", "stock")),
				at(4, fault("A", Thaws)),
				at(5, writes("A", "stock")),
			},
		},
		{
			name:   "crash leaves a key without TTL",
			leases: true,
			want:   LeftNoTTL,
			event:  1,
			why:    "A crashes at 1s, and its key will never expire.",
			events: []Event{at(0, command("A", "", "A", Forever)), at(1, fault("A", Crashes))},
		},
		{
			name:   "overlapping leases",
			leases: true,
			want:   TwoValidLeases,
			event:  1,
			why:    "B enters at 29s while A's lease is valid until 30s.",
			events: []Event{at(0, enterUntil("A", 30)), at(29, enterUntil("B", 59))},
		},

		{name: "empty history"},
		{
			name:   "handoff at one instant",
			events: []Event{at(0, enter("A")), at(5, leave("A")), at(5, enter("B"))},
		},
		{
			name:   "different locks",
			events: []Event{at(0, withKey("j", enter("A"))), at(1, withKey("k", enter("B")))},
		},
		{
			name: "nested sections",
			events: []Event{
				at(0, enter("A")),
				at(1, enter("A")),
				at(2, leave("A")),
				at(3, leave("A")),
				at(4, enter("B")),
			},
		},
		{
			name:   "previous holder has crashed",
			events: []Event{at(0, enter("A")), at(1, fault("A", Crashes)), at(2, enter("B"))},
		},
		{
			name:   "previous holder is frozen",
			events: []Event{at(0, enter("A")), at(1, fault("A", Freezes)), at(2, enter("B"))},
		},
		{
			name:   "deleting own key",
			events: []Event{at(0, command("A", "", "A", ttl)), at(1, command("A", "A", "", 0))},
		},
		{
			name:   "deleting a missing key",
			events: []Event{at(1, command("A", "", "", 0))},
		},
		{
			name: "deleting a key after overwriting it",
			events: []Event{
				at(0, command("A", "", "A", ttl)),
				at(1, command("B", "A", "B", ttl)),
				at(2, command("B", "B", "", 0)),
			},
		},
		{
			name:   "blocked by another client",
			events: []Event{at(0, command("A", "", "A", ttl)), at(1, fails("B", Busy))},
		},
		{
			name: "blocked by a crashed client's key with a TTL",
			events: []Event{
				at(0, command("A", "", "A", ttl)),
				at(1, fault("A", Crashes)),
				at(2, fails("B", Busy)),
			},
		},
		{
			name:   "blocked by a live client's key without TTL",
			events: []Event{at(0, command("A", "", "A", Forever)), at(2, fails("B", Busy))},
		},
		{
			name: "busy after own key expired",
			events: []Event{
				at(0, command("A", "", "A", ttl)),
				at(30, Event{Kind: Expire, Node: "N", Before: "A"}),
				at(31, fails("A", Busy)),
			},
		},
		{
			name: "busy after the node lost own key",
			events: []Event{
				at(0, command("A", "", "A", ttl)),
				at(1, Event{Kind: Fault, Node: "N", Text: restartsEmpty}),
				at(2, fails("A", Busy)),
			},
		},
		{
			name: "busy while owning a key with a similar name",
			events: []Event{
				at(0, withKey("a/k", command("A", "", "A", ttl))),
				at(1, fails("A", Busy)),
			},
		},
		{
			name:   "own key on a minority",
			nodes:  []string{"N", "O", "P"},
			events: []Event{at(0, command("A", "", "A", ttl)), at(1, fails("A", Busy))},
		},
		{
			name:  "crashed client's key on a minority",
			nodes: []string{"N", "O", "P"},
			events: []Event{
				at(0, command("A", "", "A", Forever)),
				at(1, fault("A", Crashes)),
				at(2, fails("B", Busy)),
			},
		},
		{
			name: "unknown outcome",
			events: []Event{
				at(0, command("A", "", "A", ttl)),
				at(1, Event{Kind: Return, Client: "A", Outcome: Unknown, Text: "unknown: EOF"}),
			},
		},
		{
			name: "write after a fresh read",
			events: []Event{
				at(1, reads("A", "stock")),
				at(2, writes("B", "stock")),
				at(3, reads("A", "stock")),
				at(4, writes("A", "stock")),
			},
		},
		{
			name: "blind write by the latest holder",
			events: []Event{
				at(1, writes("B", "stock")),
				at(2, enter("A")),
				at(3, writes("A", "stock")),
			},
		},
		{
			name: "rejected stale write",
			events: []Event{
				at(1, reads("A", "stock")),
				at(2, writes("B", "stock")),
				at(3, Event{Kind: Write, Client: "A", Key: "stock", Outcome: Failed}),
			},
		},
		{
			name: "writes to different resources",
			events: []Event{
				at(1, reads("A", "x")),
				at(2, writes("B", "y")),
				at(3, writes("A", "x")),
			},
		},
		{
			name:   "crash leaves a key with a TTL",
			leases: true,
			events: []Event{at(0, command("A", "", "A", ttl)), at(1, fault("A", Crashes))},
		},
		{
			name:   "Check accepts a key without TTL until it blocks a client",
			events: []Event{at(0, command("A", "", "A", Forever)), at(1, fault("A", Crashes))},
		},
		{
			name:   "crash after release",
			leases: true,
			events: []Event{
				at(0, command("A", "", "A", Forever)),
				at(1, command("A", "A", "", 0)),
				at(2, fault("A", Crashes)),
			},
		},
		{
			name:   "crash after the node lost the key",
			leases: true,
			events: []Event{
				at(0, command("A", "", "A", Forever)),
				at(1, Event{Kind: Fault, Node: "N", Text: restartsEmpty}),
				at(2, fault("A", Crashes)),
			},
		},
		{
			name:   "adjacent leases",
			leases: true,
			events: []Event{at(0, enterUntil("A", 30)), at(30, enterUntil("B", 60))},
		},
		{
			name:   "overlap after the first lease has expired",
			leases: true,
			events: []Event{at(0, enterUntil("A", 30)), at(40, enter("B"))},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			h := &History{Nodes: tt.nodes, Events: tt.events}
			f := Check(h)
			if tt.leases {
				f = CheckLeases(h)
			}
			want := Finding{tt.want, tt.event, tt.why}
			if tt.want == "" {
				want = Finding{Safe, -1, "no violation"}
			}
			require.Equal(t, want, f)
		})
	}
}

func TestFencingTokensMustIncrease(t *testing.T) {
	for second, want := range map[int64]Verdict{1: FenceOutOfOrder, 2: FenceOutOfOrder, 3: Safe} {
		h := &History{Events: []Event{
			{Kind: Enter, Client: "A", Fence: 2},
			leave("A"),
			{Kind: Enter, Client: "B", Fence: second},
		}}
		require.Equal(t, want, CheckLeases(h).Verdict, "token 2, then %d", second)
	}
}

// With several nodes, an acquire can arrive after the client has entered or given up. That is a
// violation only if its key still blocks the lock at the end.
func TestLateVotes(t *testing.T) {
	acquire := at(1, command("A", "", "A", ttl))
	acquire.Text = "acquire"
	extend := acquire
	extend.Text = "extend"
	leftovers := []Event{acquire, on("O", acquire), at(1, fails("A", Busy))}
	one, three := []string{"N"}, []string{"N", "O", "P"}
	for _, tt := range []struct {
		nodes  []string
		events []Event
		want   Verdict
	}{
		{one, []Event{at(0, enterUntil("A", 30)), acquire}, Revived},
		{three, []Event{at(0, enterUntil("A", 30)), acquire}, Safe},
		{three, []Event{at(0, enterUntil("A", 30)), extend}, Revived},
		{one, leftovers, Stuck},
		{three, leftovers, Safe},
		{three, append(leftovers, at(60, fails("Z", StillBusy))), Stuck},
	} {
		require.Equal(t, tt.want, CheckLeases(&History{Nodes: tt.nodes, Events: tt.events}).Verdict)
	}
}
