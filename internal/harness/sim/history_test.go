package sim

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestContended(t *testing.T) {
	foreignKey := []Event{at(0, command("A", "", "A", ttl)), at(1, command("B", "A", "A", ttl))}
	overlap := []Event{at(0, enter("A")), at(1, enter("B"))}
	for _, events := range [][]Event{foreignKey, overlap} {
		require.True(t, (&History{Events: events}).Contended())
	}
	own := []Event{at(0, command("A", "", "A", ttl)), at(1, command("A", "A", "A", ttl))}
	sequential := []Event{at(0, enter("A")), at(1, leave("A")), at(1, enter("B"))}
	nested := []Event{at(0, enter("A")), at(1, enter("A"))}
	differentLocks := []Event{at(0, withKey("j", enter("A"))), at(1, withKey("k", enter("B")))}
	for _, events := range [][]Event{nil, own, sequential, nested, differentLocks} {
		require.False(t, (&History{Events: events}).Contended())
	}
}

func TestEndsBlocked(t *testing.T) {
	busy, crash := at(2, fails("B", Busy)), at(1, fault("A", Crashes))
	for _, events := range [][]Event{
		{busy},
		{at(0, enter("A")), at(1, leave("A")), busy},
		{at(0, enter("A")), crash, busy},
		{at(0, enter("A")), at(1, fault("A", Freezes)), busy},
	} {
		require.True(t, (&History{Events: events}).EndsBlocked())
	}
	for _, events := range [][]Event{
		nil,
		{at(0, enter("A")), busy},
		{at(0, enter("A")), crash, busy, at(3, enter("B"))},
	} {
		require.False(t, (&History{Events: events}).EndsBlocked())
	}
}

func TestUntilDropsLaterEventsAndClients(t *testing.T) {
	h := &History{
		Clients: []string{"A", "B"},
		Nodes:   []string{"Redis"},
		Events:  []Event{at(0, enter("A")), at(1, leave("A")), at(2, enter("B"))},
	}
	prefix := h.Until(sec)
	require.Equal(t, []string{"A"}, prefix.Clients)
	require.Len(t, prefix.Events, 2)
	require.Equal(t, h, h.Until(2*sec))
}

func TestHistorySurvivesJSON(t *testing.T) {
	h := &History{Clients: []string{"A"}, Nodes: []string{"N"}, Events: []Event{{
		At: sec, Kind: Command, Client: "A", Node: "N", Key: "k", Text: "SET", Reply: "OK",
		Outcome: OK, Before: "B", After: "A", TTL: Forever, Late: sec, LeaseEnd: ttl,
	}}}
	data, err := json.Marshal(h)
	require.NoError(t, err)
	var decoded History
	require.NoError(t, json.Unmarshal(data, &decoded))
	require.Equal(t, h, &decoded)
}
