package levelgen

import (
	"fmt"
	"strings"
	"time"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/story"
	"example.com/redislock/internal/tools/game"
)

const (
	// maxCommands exceeds the number of commands that one client sends in any schedule.
	maxCommands = 9
	// replyTime is long enough for the slowest node to reply.
	replyTime = 100 * time.Microsecond
	// stepOffset delays each step a little more than the one before. Otherwise a move could
	// coincide with one of the lock's timers, and their order would be random.
	stepOffset = 40 * time.Microsecond
)

const waitAction = "30 seconds pass"

// refusedFaults labels a fault that is unavailable.
var refusedFaults = map[string]string{sim.Crashes: "cannot crash", sim.Freezes: "cannot freeze"}

// scheduler applies a player's moves to two simulated clients.
type scheduler struct {
	LevelSpec
	*story.Stage
	clients []*client
	stock   *sim.Resource

	clock     time.Duration // time of the last move
	steps     int           // how often advance has been called
	faultUsed bool
	waits     int // how often the player has advanced the clock

	last game.State // the Action, Command and Delayed of the last move
}

func newScheduler(spec LevelSpec, w *sim.World) *scheduler {
	ch, _ := locks.ByNumber(spec.Lock)
	s := &scheduler{LevelSpec: spec, Stage: story.NewStage(w, ch.Small())}
	if spec.sells {
		s.stock = s.AddResource("stock", 1)
	}
	for _, name := range []string{"A", "B"} {
		c := &client{Actor: s.Actor(name)}
		c.tracker.watch(c.Client, ch.Dir)
		if spec.stepCommands {
			for range maxCommands { // each rule fires once
				c.PauseBefore(story.Any)
			}
		}
		s.clients = append(s.clients, c)
	}
	return s
}

// moves returns the legal moves, and why each of the level's other moves is unavailable. Both are
// empty when the schedule is complete.
func (s *scheduler) moves() (legal []string, refused map[string]game.Refusal) {
	broken := sim.Check(withoutSchedulerEvents(s.History())).Verdict != sim.Safe
	crashed := s.faultUsed && s.fault == sim.Crashes
	if broken || crashed {
		return nil, nil
	}
	refused = map[string]game.Refusal{}
	offer := func(move, action, obstacle string) {
		if obstacle == "" {
			legal = append(legal, move)
		} else {
			refused[move] = game.Refusal{Action: action, Reason: obstacle}
		}
	}
	for _, c := range s.clients {
		state := s.stateOf(c)
		status := "is done"
		if state.busy {
			status = "found it busy"
		}
		offer(game.StepMove(c.Name()), status, stepObstacle(state))
		if s.fault != "" {
			offer(game.FaultMove(c.Name()), refusedFaults[s.fault], s.faultObstacle(state))
		}
	}
	if s.maxWaits > 0 {
		offer(game.WaitMove, waitAction, s.waitObstacle())
	}
	if len(legal) == 0 {
		return nil, nil
	}
	return legal, refused
}

// stepObstacle returns why a client cannot advance, or "" if it can.
func stepObstacle(state clientState) string {
	if state.done {
		return "a client tries only once"
	}
	return ""
}

// faultObstacle returns why a client cannot crash or freeze, or "" if it can.
func (s *scheduler) faultObstacle(state clientState) string {
	switch {
	case s.faultUsed: // by a freeze, because a crash completes the schedule
		return "one pause per schedule"
	case !state.started:
		return "it has not started yet"
	case state.done:
		return "it has already finished"
	}
	return ""
}

// waitObstacle returns why the clock cannot advance, or "" if it can.
func (s *scheduler) waitObstacle() string {
	switch {
	case s.waits == s.maxWaits:
		return fmt.Sprintf("unavailable: at most %d waits", s.maxWaits)
	case s.Redis.TTL("lock:"+s.Key) <= 0:
		return "unavailable: no key to expire"
	}
	return ""
}

// move makes one move, a second after the previous one.
func (s *scheduler) move(move string) {
	s.advance(time.Second)
	s.last = game.State{}
	before := len(s.History().Events)
	if move == game.WaitMove {
		s.wait()
	}
	for _, c := range s.clients {
		switch move {
		case game.StepMove(c.Name()):
			s.step(c)
		case game.FaultMove(c.Name()):
			s.injectFault(c)
		}
	}
	s.World.AdvanceTo(s.Now() + replyTime)
	s.recordCommand(s.History().Events[before:])
}

// recordCommand notes the last command that Redis executed among a move's events.
func (s *scheduler) recordCommand(events []sim.Event) {
	for _, e := range events {
		if e.Kind != sim.Command {
			continue
		}
		// A script's name would only repeat the action, unless the script was delayed.
		isScript := e.Text != strings.ToUpper(e.Text) // plain commands are in upper case
		if !isScript || s.last.Delayed {
			s.last.Command, _, _ = strings.Cut(e.Text, " ")
		}
	}
}

// advance moves the clock forward by d, plus stepOffset.
func (s *scheduler) advance(d time.Duration) {
	s.steps++
	s.clock += d
	s.World.AdvanceTo(s.clock + time.Duration(s.steps)*stepOffset)
}

// step performs a client's next action.
func (s *scheduler) step(c *client) {
	switch state := s.stateOf(c); {
	case state.inFlight:
		s.last.Action = "continues"
		s.last.Delayed = true
	case state.frozen:
		s.last.Action = "resumes"
		c.Thaw()
	case state.holding:
		s.last.Action = "releases"
		s.finishWork(c)
	default:
		s.last.Action = "tries to lock"
		c.tryLockAt = s.clock
		c.TryLock()
		if s.sells {
			c.ReadIfHolding(s.stock)
		}
	}
	c.Resume() // deliver the command in flight
}

// finishWork makes the sale, if the level has one, and releases the lock.
func (s *scheduler) finishWork(c *client) {
	if s.sells {
		if s.stateOf(c).sawItem {
			s.last.Action = "sells the item and releases"
		}
		c.DecrementIfHolding(s.stock)
	}
	c.Unlock()
}

// injectFault crashes or freezes a client. A frozen client has already checked its lease, and
// writes as soon as it resumes.
func (s *scheduler) injectFault(c *client) {
	s.faultUsed = true
	if s.fault == sim.Crashes {
		c.Crash()
	} else {
		c.frozenAt = c.tracker.latest()
		c.Freeze()
		s.finishWork(c)
	}
	s.last.Action = s.fault
}

// wait lets one TTL pass.
func (s *scheduler) wait() {
	s.last.Action = waitAction
	s.waits++
	for _, c := range s.clients {
		if s.finishInTime && s.stateOf(c).holding {
			s.World.AdvanceTo(c.tryLockAt + story.TTL - time.Second)
			c.Unlock()
		}
	}
	s.advance(story.TTL)
}

// epilogue shows the consequences of a complete schedule: the remaining holders finish their sale,
// or a third client tries the lock.
func (s *scheduler) epilogue() {
	if !s.sells {
		s.advance(max(time.Second, s.probeAt-s.clock))
		s.Actor("C").TryLock()
		return
	}
	for _, c := range s.clients {
		if state := s.stateOf(c); state.holding && !state.frozen {
			s.advance(time.Second)
			s.finishWork(c)
		}
	}
}
