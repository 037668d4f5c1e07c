package story

import (
	"context"
	"fmt"
	"math"
	"time"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// TTL is the TTL with which every actor acquires the lock.
const TTL = 30 * time.Second

// The commands at which a scenario can inject a fault, whichever lock it runs with.
var (
	Acquire resp.Match = resp.Acquires // SETNX, SET or the acquire script
	Release resp.Match = resp.Releases // DEL, HDEL or the release script
	Any     resp.Match = resp.Any
)

// Stage is a simulated world in which all clients use one chapter's lock.
type Stage struct {
	*sim.World
	Redis   *sim.Node // the first or only node
	Key     string    // the name of the lock that the actors compete for
	chapter locks.Chapter
}

// NewStage returns a stage for a chapter's lock, adding nodes to w until the lock has enough.
func NewStage(w *sim.World, chapter locks.Chapter) *Stage {
	if len(w.Nodes()) == 0 && chapter.Nodes < 2 {
		w.AddNode("Redis")
	}
	for i := len(w.Nodes()); i < chapter.Nodes; i++ {
		w.AddNode(fmt.Sprintf("N%d", i+1))
	}
	return &Stage{World: w, Redis: w.Nodes()[0], Key: "order:1", chapter: chapter}
}

// N returns a node by its number: N(2) is the timeline's N2.
func (s *Stage) N(number int) *sim.Node { return s.Nodes()[number-1] }

// At advances the clock to the given second of the scenario, and returns s for chaining.
func (s *Stage) At(second float64) *Stage {
	s.T().Helper()
	s.World.AdvanceTo(time.Duration(math.Round(second*1000)) * time.Millisecond)
	return s
}

// Actor adds a client process with its own connections and its own Locker.
func (s *Stage) Actor(name string) *Actor {
	client, nodes := s.AddQuorumClient(name)
	ctx := context.Background()
	if s.chapter.WithOwner != nil {
		ctx = s.chapter.WithOwner(ctx)
	}
	locker := s.chapter.New(locks.Options{}, nodes...)
	return &Actor{Client: client, Locker: locker, stage: s, ctx: ctx}
}

// Actors adds one actor per name.
func (s *Stage) Actors(names ...string) []*Actor {
	var actors []*Actor
	for _, name := range names {
		actors = append(actors, s.Actor(name))
	}
	return actors
}
