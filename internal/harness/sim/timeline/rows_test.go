package timeline

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/sim"
)

func TestBusyIsShownOnce(t *testing.T) {
	h := history("AB",
		at(0, command("A", "acquire", "OK", "", "A")),
		at(0, enter("A")),
		at(1, command("A", "acquire", "30000", "A", "A")),
		at(1, busy("A")),
	)
	assert.Regexp(t, `\n>>   1s  ┃ EVAL acquire → busy .*\n\nself-deadlock`, render(h))

	// If a node has not replied, the call's result is not obvious.
	h.Nodes = append(h.Nodes, "N2")
	assert.Regexp(t, `EVAL acquire → busy .*\n.*← busy`, render(h))
}

func TestAcquireAndReleaseTakeOneRowEach(t *testing.T) {
	h := history("A",
		at(0, command("A", "acquire", "OK", "", "A")),
		at(0, sim.Event{Kind: sim.Return, Client: "A", Outcome: sim.OK}),
		at(0, enter("A")),
		at(1, leave("A")),
		at(1, call("A", "Unlock")),
		at(1, command("A", "release", "1", "A", "")),
	)
	assert.Regexp(t, `0s  ┃ EVAL acquire → OK .*\n +1s  EVAL release → 1 .*\n\nsafe`, render(h))

	shared := render(history("ABCDE", h.Events...))
	assert.Regexp(t, `0s  A: EVAL acquire → OK, enters .*\n +1s  A: EVAL release .*\n\nsafe`, shared)
}

func TestVoteIsDistinctFromEntering(t *testing.T) {
	h := history("AB",
		at(0, on("N1", command("A", "acquire", "OK", "", "A"))),
		at(0, on("N2", command("A", "acquire", "OK", "", "A"))),
		at(0, enter("A")),
		at(1, on("N1", command("B", "acquire", "30000", "A", "A"))),
		at(1, on("N3", command("B", "acquire", "OK", "", "B"))),
		at(1, on("N2", command("B", "acquire", "30000", "A", "A"))),
		at(1, busy("B")),
	)
	h.Nodes = []string{"N1", "N2", "N3"}
	cells, _ := Table(h, sim.Check(h))
	assert.Equal(t, [][]string{
		{"0s", "EVAL acquire → 2 votes", "", "N1 N2: A, TTL 30s"},
		{"", "┃ quorum: enters", "", ""},
		{"1s", "┃", "EVAL acquire → busy", "N1 N2: A, TTL 30s"},
		{"", "┃", "EVAL acquire → 1 vote", "N3: B, TTL 30s"},
		{"", "┃", "← no quorum: busy", ""},
	}, cells)
}

func TestRepeatedCommandsAreCollapsed(t *testing.T) {
	renew := command("A", "extend", "1", "A", "A")
	assert.NotContains(t, render(history("A", at(10, renew), at(20, renew))), "more times")

	h := history("A", at(10, renew), at(20, renew), at(30, renew))
	assert.Regexp(t, `10s  EVAL renew → 1 .*\n +30s  \(2 more times\)\n`, render(h))

	_, violation := Table(h, sim.Finding{Verdict: sim.RenewsLate, EventIndex: 2})
	assert.Equal(t, 2, violation, "a violation keeps its own row")
}

func TestRetriesAreCollapsedWhileTheTTLRunsDown(t *testing.T) {
	retry := command("A", "extend", "ERR unavailable", "A", "A")
	h := history("A", at(10, retry), at(11, retry), at(12, retry))
	for i, e := range h.Events {
		h.Events[i].TTL = 30*time.Second - e.At
	}
	assert.Contains(t, render(h), "(2 more times)")

	h.Events[2].TTL = time.Minute
	assert.NotContains(t, render(h), "more times", "a new TTL keeps its own row")
}
