package locktest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/redislock/internal/resp"
	"example.com/redislock/internal/sim"
)

// stallTimeout is real time. A trial normally takes a few milliseconds.
var stallTimeout = 20 * time.Second

var errStalled = errors.New("virtual time cannot advance: the lock is blocked on a sync.Mutex, " +
	"on real I/O or on a channel created outside Adapter.New, or it is in a busy loop")

const leakReport = "goroutine leak: a goroutine was still running a minute after every lock was " +
	"released.\nStop it in Unlock, even if the release fails, or with Env.Cleanup."

// trial is one execution of a scenario, with one Redis and three processes.
type trial struct {
	scenario scenario
	adapter  Adapter
	ttl      time.Duration
	position int // the command at which the fault is injected, counted from 1

	world   *sim.World
	redis   *sim.Node
	a, b, c *process

	faults     chan struct{} // receives when the fault fires
	faultFired bool
	result     Result
}

func newTrial(s scenario, adapter Adapter, position int) *trial {
	return &trial{
		scenario: s,
		adapter:  adapter,
		ttl:      adapter.TTL,
		position: position,
		result:   s.result(Passed, ""),
	}
}

// run executes the trial and sets its result. A stalled simulation cannot be stopped, so it is
// abandoned.
func (tr *trial) run(t *testing.T) error {
	panicked := make(chan any, 1)
	go func() {
		defer func() { panicked <- recover() }()
		sim.Run(t, tr.simulate)
	}()
	select {
	case <-time.After(stallTimeout):
		return errStalled
	case value := <-panicked:
		if value == nil {
			return nil
		}
		// synctest reports goroutines that outlive a bubble as a deadlock.
		if !strings.HasPrefix(fmt.Sprint(value), "deadlock") {
			return fmt.Errorf("panic: %v", value)
		}
		tr.setResult(Errored, leakReport)
		return nil
	}
}

// simulate sets up the world and runs the scenario's steps in it.
func (tr *trial) simulate(w *sim.World) {
	tr.world = w
	tr.redis = w.AddNode("Redis")
	tr.faults = make(chan struct{}, 1)
	tr.a = newProcess(tr, "A")
	tr.b = newProcess(tr, "B")
	tr.c = newProcess(tr, "C")

	// The steps get their own goroutine so that stop can end them, as t.FailNow ends a test.
	done := make(chan struct{})
	go func() {
		defer close(done)
		for _, p := range []*process{tr.a, tr.b, tr.c} {
			defer p.exit()
			p.boot()
		}
		tr.scenario.steps(tr)
	}()
	<-done
}

// faultPoint matches the command at the trial's position, counted from now.
func (tr *trial) faultPoint() resp.Match {
	sent := 0
	return func(args []string) bool {
		if resp.IsSetup(args) {
			return false
		}
		sent++
		if sent != tr.position {
			return false
		}
		select {
		case tr.faults <- struct{}{}:
		default: // A second fault at the same command has signalled already.
		}
		return true
	}
}

// awaitFault waits for the command that faultPoint matches. The trial ends if there is none within
// one TTL, or before done is closed.
func (tr *trial) awaitFault(done <-chan struct{}) {
	select {
	case <-tr.faults:
		tr.faultFired = true
	case <-done:
		synctest.Wait()
		tr.faultFired = len(tr.faults) > 0
	case <-time.After(tr.ttl - tr.tick()):
	}
	synctest.Wait()
	if tr.faultFired {
		return
	}
	if tr.position == 1 {
		tr.abort("the fault never fired: the lock sent no command through Env.Redis")
	}
	tr.stop(Passed, "")
}

// awaitBackgroundFault is awaitFault for a command that may belong to no call, such as a renewal.
func (tr *trial) awaitBackgroundFault() {
	never := make(chan struct{})
	tr.awaitFault(never)
}

// tick is the time between two actions of a scenario: one second with the default TTL.
func (tr *trial) tick() time.Duration { return tr.ttl / 30 }

func (tr *trial) sleep(d time.Duration) { tr.world.AdvanceTo(tr.world.Now() + d) }

// outlastTTL sleeps until a key that was written just now has expired, with some slack.
func (tr *trial) outlastTTL() { tr.sleep(tr.ttl + 4*tr.tick()) }

// takeOver lets the holder's key expire and has next try to acquire the lock. A watchdog prevents
// normal expiry, so in that case the server's clock jumps.
func (tr *trial) takeOver(next *process) (acquired bool) {
	if !tr.adapter.Renews {
		tr.outlastTTL()
		if next.tryAcquire() {
			return true
		}
	}
	tr.redis.JumpClock(2 * tr.ttl)
	return next.tryAcquire()
}

func (tr *trial) mustTakeOver(next *process) {
	if !tr.takeOver(next) {
		tr.abort(next.Name() + " cannot acquire a lock that should have expired")
	}
}
