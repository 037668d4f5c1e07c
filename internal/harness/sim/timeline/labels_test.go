package timeline

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCommandLabel(t *testing.T) {
	tests := []struct{ command, reply, owner, want string }{
		{"SET NX PX 30000", "OK", "A", "SET NX PX 30000 → OK"},
		{"DEL", "1, lost", "", "DEL → 1, reply lost"},
		{"acquire", "OK", "A", "EVAL acquire → OK"},
		{"acquire", "1", "A", "EVAL acquire → 1"},
		{"acquire", "0", "B", "EVAL acquire → busy"},
		{"acquire", "0", "A", "EVAL acquire → busy"},
		{"acquire", "2", "A", "EVAL acquire → 2"}, // a fencing counter
		{"acquire", "[2]", "A", "EVAL acquire → [2]"},
		{"acquire", "OK, lost", "A", "EVAL acquire → OK, reply lost"},
		{"acquire", "28500", "B", "EVAL acquire → busy"},
		{"acquire", "30000", "A", "EVAL acquire → busy"}, // another lock of the same client
		{"acquire", "1", "B", "EVAL acquire → busy"},     // a TTL of 1 ms
		{"acquire", "-1", "B", "EVAL acquire → busy"},    // no TTL
		{"acquire", "OOM command not allowed", "", "EVAL acquire → OOM command not allowed"},
		{"release", "1", "", "EVAL release → 1"},
		{"release", "0", "", "EVAL release → 0"},
		{"release", "-1", "B", "EVAL release → -1"},
		{"extend", "1", "A", "EVAL renew → 1"},
		{"settle", "1", "A", "EVAL settle → 1"},
	}
	for _, tt := range tests {
		r := row{Event: command("A", tt.command, tt.reply, "", tt.owner)}
		assert.Equal(t, tt.want, r.clientLabel())
	}
}

func TestVoteShowsTheFencingCounter(t *testing.T) {
	r := row{Event: command("A", "acquire", "[7]", "", "A"), nodes: []string{"N1"}, multiNode: true}
	assert.Equal(t, "EVAL acquire → 1 vote, counter 7", r.clientLabel())

	r.Reply = "1"
	assert.Equal(t, "EVAL acquire → 1 vote", r.clientLabel())
	r.fenced = true
	assert.Equal(t, "EVAL acquire → 1 vote, counter 1", r.clientLabel())
}

func TestFaultLabelUsesScriptNames(t *testing.T) {
	r := row{Event: fault("A", "pauses before extend")}
	assert.Equal(t, "pauses before renew", r.clientLabel())
}
