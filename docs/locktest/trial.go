package locktest

import (
	"cmp"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// trial is one execution of a sequence, with one Redis and three processes.
type trial struct {
	t        *testing.T // the caller's test
	scenario scenario
	adapter  Adapter
	ttl      time.Duration
	position int // the command at which the fault is injected, counted from 1

	world    *sim.World
	redis    *sim.Node
	a, b, c  *process
	faults   chan struct{} // receives when the fault fires
	disarmed atomic.Bool   // the sequence has ended, so no fault may fire
	ended    chan struct{} // closed when every process has exited
	harmless finding       // the outcome if nothing worse happens

	// These are also used outside the bubble.
	outcome    chan finding
	faultFired atomic.Bool
	progress   atomic.Int64 // counts requests
	bubble     atomic.Value // the bubble's label in a stack trace
}

func newTrial(t *testing.T, s scenario, adapter Adapter, position int) *trial {
	return &trial{
		t:        t,
		scenario: s,
		adapter:  adapter,
		ttl:      cmp.Or(adapter.TTL, defaultTTL),
		position: position,
		outcome:  make(chan finding, 1),
	}
}

// simulate sets up the world and runs the sequence in it.
func (tr *trial) simulate(w *sim.World, s sequence) {
	tr.world = w
	tr.redis = w.AddNode("Redis")
	tr.faults = make(chan struct{}, 1)
	tr.ended = make(chan struct{})
	tr.a = newProcess(tr, "A")
	tr.b = newProcess(tr, "B")
	tr.c = newProcess(tr, "C")

	// The sequence gets its own goroutine so that stop can end it, as t.FailNow ends a test.
	done := make(chan struct{})
	go func() {
		defer close(done)
		for _, p := range tr.processes() {
			p.boot()
		}
		s(tr)
	}()
	<-done
	tr.shutDown()
}

func (tr *trial) processes() []*process { return []*process{tr.a, tr.b, tr.c} }

// happened reports whether the history has a matching event.
func (tr *trial) happened(matches func(sim.Event) bool) bool {
	return slices.ContainsFunc(tr.world.History().Events, matches)
}

// storedValue returns the value of the lock's key, which is the last one that was given a TTL. It
// returns "" if that key is not a string.
func (tr *trial) storedValue() string {
	for _, e := range slices.Backward(tr.world.History().Events) {
		if e.Kind == sim.Command && e.TTL > 0 {
			return tr.redis.Value(e.Key)
		}
	}
	return ""
}

// faultPoint matches the command at the trial's position, counted from now.
func (tr *trial) faultPoint() resp.Match {
	sent := 0
	return func(args []string) bool {
		if resp.IsSetup(args) || tr.disarmed.Load() {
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
// one TTL, or before done is closed. At the first position, that is an error with the given cause.
func (tr *trial) awaitFault(done <-chan struct{}, ifNoCommand cause) {
	select {
	case <-tr.faults:
		tr.faultFired.Store(true)
	case <-done:
		synctest.Wait()
		tr.faultFired.Store(len(tr.faults) > 0)
	case <-time.After(tr.ttl - tr.tick()):
	}
	synctest.Wait()
	if tr.faultFired.Load() {
		return
	}
	if tr.position == 1 {
		tr.fail(inconclusive, ifNoCommand, "the fault never fired: A sent no command")
	}
	runtime.Goexit()
}

// awaitFaultIn is awaitFault for a command of one call.
func (tr *trial) awaitFaultIn(c *call) {
	tr.awaitFault(c.done, unexplained(c.name+" sends no command through this process's Env"))
}

// awaitBackgroundFault is awaitFault for a command that may belong to no call, such as a renewal.
func (tr *trial) awaitBackgroundFault() {
	never := make(chan struct{})
	tr.awaitFault(never, noRenewal)
}

// tick is the time between two actions of a sequence: one second with the default TTL.
func (tr *trial) tick() time.Duration { return tr.ttl / 30 }

// patience is how long a call may take.
func (tr *trial) patience() time.Duration { return 2*tr.ttl + time.Minute }

func (tr *trial) sleep(d time.Duration) { tr.world.AdvanceTo(tr.world.Now() + d) }

// expiryTime is long enough for a key that was written just now to expire, with some slack.
func (tr *trial) expiryTime() time.Duration { return tr.ttl + 4*tr.tick() }

func (tr *trial) outlastTTL() { tr.sleep(tr.expiryTime()) }

// takeOver lets the holder's key expire and has next try to acquire the lock, on the given
// goroutine. A watchdog prevents normal expiry, so in that case the server's clock jumps.
func (tr *trial) takeOver(next *process, on *caller) *attempt {
	if !tr.adapter.Renews {
		tr.outlastTTL()
		if at := next.try(on); at.acquired() {
			return at
		}
	}
	tr.redis.JumpClock(2 * tr.ttl)
	return next.try(on)
}

func (tr *trial) mustTakeOver(next *process) {
	next.requireExpired(tr.takeOver(next, tr.newCaller()))
}
