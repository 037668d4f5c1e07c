package testenv

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// Trial is one simulation of [BreakAtEachCommand].
type Trial struct {
	*sim.World
	Node   *sim.Node
	Client *sim.Client // connected to Node, with go-redis's default retries

	// LostReply names the command whose reply is lost, as [resp.Name] does. It is empty if Redis
	// has not executed the command when the connection breaks, and in the run without a fault.
	LostReply string
}

// BreakAtEachCommand runs test without a fault, to list the commands that its client sends. For
// each of those, it runs test twice more, and breaks the connection once: before Redis executes
// the command, and after.
func BreakAtEachCommand(t *testing.T, test func(Trial)) {
	t.Helper()
	var commands []string
	runTrial(t, func(trial Trial) { // not a subtest, which -run could skip
		trial.Client.LoseRequest(func(args []string) bool {
			commands = append(commands, resp.Name(args))
			return false // only record it
		}, 1)
		test(trial)
	})
	require.NotEmpty(t, commands, "the client sent no command")

	for i, command := range commands {
		t.Run(fmt.Sprintf("%d %s is lost", i+1, command), func(t *testing.T) {
			breakAt(t, i+1, command, resp.LoseRequest, test)
		})
		t.Run(fmt.Sprintf("%d %s gets no reply", i+1, command), func(t *testing.T) {
			breakAt(t, i+1, command, resp.LoseReply, test)
		})
	}
}

// breakAt runs test with a fault at the client's nth command, which must have the given name.
func breakAt(t *testing.T, n int, command string, fault resp.Fault, test func(Trial)) {
	var sent []string
	isNth := func(args []string) bool {
		sent = append(sent, resp.Name(args))
		return len(sent) == n
	}
	runTrial(t, func(trial Trial) {
		if fault == resp.LoseReply {
			trial.LostReply = command
			trial.Client.LoseReply(isNth, 1)
		} else {
			trial.Client.LoseRequest(isNth, 1)
		}
		test(trial)
	})
	require.Len(t, sent, n, "the connection never broke")
	require.Equal(t, command, sent[n-1], "the connection broke at another command")
}

func runTrial(t *testing.T, test func(Trial)) {
	timeline.Run(t, func(w *sim.World) {
		node := w.AddNode("Redis")
		test(Trial{World: w, Node: node, Client: w.AddClient("A", node)})
	})
}
