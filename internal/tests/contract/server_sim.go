package contract

import (
	"strings"
	"time"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// simServer implements server with the simulator.
type simServer struct {
	*sim.Node
	world *sim.World
}

func (s simServer) Connect(name string, opts ...redisOption) link {
	return simLink{s.world.AddClient(name, s.Node, opts...), s.world}
}

func (s simServer) ExhaustMemory()       { s.FailCommands(replyOOM) }
func (s simServer) RestoreMemory()       { s.Recover() }
func (s simServer) Slack() time.Duration { return 0 }

type simLink struct {
	*sim.Client
	world *sim.World
}

func (l simLink) DeliverLate(m resp.Match) delayedCommand { return l.Client.DeliverLate(m) }

func (l simLink) Requests() []string {
	var names []string
	for _, e := range l.world.History().Events {
		if e.Kind == sim.Command && e.Client == l.Name() {
			name, _, _ := strings.Cut(e.Text, " ")
			names = append(names, name)
		}
	}
	return names
}
