package sim

import (
	"slices"
	"strconv"
	"time"
)

// step is one thing that can happen next in an exploration. [Replay] documents the names.
type step struct {
	name    string
	perform func()
}

func stepNames(steps []step) []string {
	var names []string
	for _, st := range steps {
		names = append(names, st.name)
	}
	return names
}

// possibleSteps lists faults last, so that the search prefers counterexamples without them.
func (s *scheduler) possibleSteps() []step {
	s.lockAll()
	defer s.unlockAll()
	var deliveries, losses, crashes []step
	for _, c := range s.runnableClients() {
		for _, p := range s.pendingOf(c) {
			name := s.requestName(p, stepNames(deliveries))
			deliveries = append(deliveries, step{name, func() { s.deliver(p) }})
			if !p.isWork() && s.budget.LostReplies > 0 {
				losses = append(losses, step{name + "~", func() {
					s.budget.LostReplies--
					p.loseReply = true
					s.deliver(p)
				}})
			}
		}
		if s.budget.Crashes > 0 {
			crashes = append(crashes, step{c.name + "!", func() {
				s.budget.Crashes--
				c.Crash()
			}})
		}
	}
	return slices.Concat(deliveries, s.clockSteps(), losses, crashes, s.nodeSteps())
}

// runnableClients returns the live clients with a pending request. Clients that have not started
// are interchangeable, so it includes only the first of those.
func (s *scheduler) runnableClients() []*Client {
	var clients []*Client
	haveUnstarted := false
	for _, p := range s.processes {
		c := p.Client
		if c.crashed || len(s.pendingOf(c)) == 0 {
			continue
		}
		if !s.started[c] && !s.plan.noReduction {
			if haveUnstarted {
				continue
			}
			haveUnstarted = true
		}
		clients = append(clients, c)
	}
	return clients
}

func (s *scheduler) requestName(p *pendingRequest, used []string) string {
	name := p.client.name
	if !p.isWork() && len(s.world.nodes) > 1 {
		name += strconv.Itoa(p.nodeNumber())
	}
	for slices.Contains(used, name) {
		name += "'"
	}
	return name
}

func (s *scheduler) deliver(p *pendingRequest) {
	s.started[p.client] = true
	s.unblock(p)
}

func (s *scheduler) clockSteps() []step {
	var steps []step
	expiry := nextExpiry(s.world.nodes...)
	if expiry > 0 {
		steps = append(steps, step{"t", func() { time.Sleep(expiry - s.world.Now()) }})
	}
	switch {
	case s.anySleeping():
		steps = append(steps, step{"w", func() {
			s.clearActivity()
			<-s.activity
		}})
	case s.anyWorking() && s.budget.Renewals > 0 && expiry > 0:
		steps = append(steps, step{"w", func() {
			s.clearActivity()
			select {
			case <-s.activity:
			case <-time.After(expiry - s.world.Now()): // The lock may never renew.
			}
		}})
	}
	return steps
}

func (s *scheduler) clearActivity() {
	select {
	case <-s.activity:
	default:
	}
}

// anySleeping reports whether a running program has no pending request, and so waits for a timer.
func (s *scheduler) anySleeping() bool {
	return slices.ContainsFunc(s.processes, func(p Process) bool {
		return !p.Client.crashed && !s.finished[p.Client] && len(s.pendingOf(p.Client)) == 0
	})
}

// anyWorking reports whether a live client is blocked in Client.Work.
func (s *scheduler) anyWorking() bool {
	return slices.ContainsFunc(s.pending, func(p *pendingRequest) bool {
		return p.isWork() && !p.client.crashed
	})
}

func (s *scheduler) nodeSteps() []step {
	var outages, restarts, emptyRestarts, jumps []step
	for _, n := range s.world.nodes {
		if n.down {
			restarts = append(restarts, s.nodeStep(n, "r", n.Restart))
		} else if s.budget.Outages > 0 {
			outages = append(outages, s.nodeStep(n, "x", func() {
				s.budget.Outages--
				n.Crash()
			}))
		}
		if s.budget.EmptyRestarts > 0 && len(n.owners) > 0 {
			emptyRestarts = append(emptyRestarts, s.nodeStep(n, "e", func() {
				s.budget.EmptyRestarts--
				n.RestartEmpty()
			}))
		}
		if expiry := nextExpiry(n); expiry > 0 && !n.down && s.budget.ClockJumps > 0 {
			jumps = append(jumps, s.nodeStep(n, "t", func() {
				s.budget.ClockJumps--
				n.JumpClock(expiry - s.world.Now())
			}))
		}
	}
	return slices.Concat(outages, restarts, emptyRestarts, jumps)
}

func (s *scheduler) nodeStep(n *Node, suffix string, inject func()) step {
	return step{strconv.Itoa(n.index+1) + suffix, func() {
		inject()
		s.failBrokenRequests()
	}}
}
