package sim

import (
	"fmt"
	"slices"
	"sync"
	"testing/synctest"
	"time"
)

// scheduler executes one schedule of an exploration. It holds every request at a gate
// (explore_gate.go). When all clients are blocked, it performs exactly one of the possible steps
// (explore_steps.go).
type scheduler struct {
	world        *World
	plan         Plan
	budget       Budget // what is left of the plan's budget
	processes    []Process
	started      map[*Client]bool // clients that have had a request selected
	justFinished bool             // a program returned during the last step
	activity     chan struct{}    // signalled when a request reaches the gate or a program returns
	stopped      chan struct{}    // closed by shutDown

	mu       sync.Mutex // guards budget.Renewals and the fields below; acquired before World.mu
	pending  []*pendingRequest
	withheld []*pendingRequest // resent releases, which are never delivered
	finished map[*Client]bool
}

func newScheduler(p Plan, w *World) *scheduler {
	s := &scheduler{
		world:    w,
		plan:     p,
		budget:   p.Budget,
		started:  map[*Client]bool{},
		finished: map[*Client]bool{},
		activity: make(chan struct{}, 1),
		stopped:  make(chan struct{}),
	}
	w.gate = s.hold
	return s
}

// start runs every program until it first blocks.
func (s *scheduler) start() {
	s.processes = s.plan.Setup(s.world)
	for _, p := range s.processes {
		p.Client.Do(func() {
			p.Run()
			s.mu.Lock()
			s.finished[p.Client] = true
			s.mu.Unlock()
			s.signalActivity()
		})
	}
	synctest.Wait()
}

// follow performs the steps in order, each time waiting until all clients are blocked again.
func (s *scheduler) follow(steps schedule) error {
	for i, name := range steps {
		possible := s.possibleSteps()
		names := stepNames(possible)
		chosen := slices.Index(names, name)
		if chosen < 0 {
			return fmt.Errorf("schedule %s: step %d is %q, want one of %q", steps, i+1, name, names)
		}
		before := s.countFinished()
		possible[chosen].perform()
		synctest.Wait()
		s.justFinished = s.countFinished() > before
	}
	return nil
}

func (s *scheduler) countFinished() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.finished)
}

func (s *scheduler) signalActivity() {
	select {
	case s.activity <- struct{}{}:
	default:
	}
}

// lockAll locks the scheduler and the world.
func (s *scheduler) lockAll() {
	s.mu.Lock()
	s.world.mu.Lock()
}

func (s *scheduler) unlockAll() {
	s.world.mu.Unlock()
	s.mu.Unlock()
}

// exposeLateRenewals waits for one TTL after a program has returned, so that a leaked watchdog
// shows up in the history. State merging can then assume that a finished client stays silent.
func (s *scheduler) exposeLateRenewals() {
	if s.plan.Budget.Renewals > 0 && s.justFinished {
		time.Sleep(s.plan.TTL)
	}
}

// runFinal removes the gate, lets every key expire and calls Plan.Final.
func (s *scheduler) runFinal() {
	s.world.mu.Lock()
	s.world.gate = nil
	s.world.mu.Unlock()
	time.Sleep(2 * s.plan.TTL)
	if s.plan.Final != nil {
		s.plan.Final(s.world)
	}
}

// shutDown fails the pending requests without executing them, and returns the history.
func (s *scheduler) shutDown() *History {
	s.world.mu.Lock()
	s.world.gate = nil
	s.world.ended = true
	s.world.mu.Unlock()
	s.world.closeClients() // First, so that the pending calls fail instead of retrying.
	close(s.stopped)
	return s.world.shutDown()
}
