package judge

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

const (
	key = "lock:order"
	ttl = 30 * time.Second
)

// trial is one run of a scenario. It starts with one node and two clients.
type trial struct {
	ctx   context.Context // cancelled when the scenario ends
	world *sim.World
	node  *sim.Node
	a, b  *client

	statement string // the requirement
	cause     string // the likely cause of a violation at this point of the scenario

	lastCall      *call // the one that the scenario last waited for
	suspectedCall *call // see suspectLastCall
	hideScripts   bool  // a violation would be in Go code, so a script's trace would mislead

	faultPosition int // which command the fault hits, counted from 1
	faultFired    atomic.Bool
	report        string // describes the violation, if there was one
	leak          string // describes a leaked goroutine, if there was no violation
}

func (tr *trial) run(t *testing.T, scenario func(*trial)) {
	defer tr.recoverLeak()
	sim.Run(t, func(w *sim.World) {
		w.StartIn(2030) // In 2000, chapter 07's fenceFloor would be negative and have no effect.
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		tr.ctx = ctx
		tr.world = w
		tr.node = w.AddNode("1")
		tr.a = newClient(w, "A", tr.node)
		tr.b = newClient(w, "B", tr.node)
		tr.a.owner = "request12"
		tr.b.owner = "request1" // exposes a comparison by prefix

		var wg sync.WaitGroup
		wg.Go(func() { scenario(tr) }) // on its own goroutine, which fail can end
		wg.Wait()
	})
}

// noLeak is a requirement of every scenario.
const noLeak = "No goroutine is leaked"

// recoverLeak handles the panic with which synctest reports goroutines that outlive a scenario.
func (tr *trial) recoverLeak() {
	value := recover()
	if value == nil {
		return
	}
	if !strings.HasPrefix(fmt.Sprint(value), "deadlock") {
		panic(value)
	}
	if tr.report == "" {
		tr.statement = noLeak
		tr.hideScripts = true
		tr.suspect("A goroutine sends to an unbuffered channel that nobody reads any more, or a " +
			"loop does not watch its context.")
		tr.leak = tr.describe("A goroutine is still waiting a minute after its context was " +
			"cancelled.")
	}
}

// suspect names the likely cause of a violation from here on. If several mistakes have the same
// symptom, tell them apart with another check, or else list them all.
func (tr *trial) suspect(cause string) { tr.cause = cause }

// fail reports a violation and ends the scenario.
func (tr *trial) fail(format string, args ...any) {
	tr.report = tr.describe(fmt.Sprintf(format, args...))
	runtime.Goexit()
}

// faultTarget matches the command at the trial's fault position, counted from now.
func (tr *trial) faultTarget() resp.Match {
	seen := 0
	return func(args []string) bool {
		if resp.Name(args) == "UNWATCH" { // go-redis sends it after a transaction has ended.
			return false
		}
		seen++
		if seen != tr.faultPosition {
			return false
		}
		tr.faultFired.Store(true)
		return true
	}
}

// sleep advances virtual time.
func (tr *trial) sleep(d time.Duration) { tr.world.AdvanceTo(tr.world.Now() + d) }

// expectTTL checks the remaining TTL of the lock's key. Zero means that the key must not exist.
func (tr *trial) expectTTL(node *sim.Node, want time.Duration) {
	const tolerance = 100 * time.Millisecond
	got := node.TTL(key)
	switch {
	case want == 0 && got != 0:
		tr.fail("The key exists, but the lock should be free.")
	case got == sim.Forever:
		tr.fail("The key has no TTL, so it will never expire.")
	case want != 0 && got == 0:
		tr.fail("The key does not exist, but the lock should be held for another %v.", want)
	case (got - want).Abs() > tolerance:
		tr.suspectUnit(float64(got) / float64(want))
		tr.fail("The key expires in %v; want %v.", got.Round(time.Millisecond), want)
	}
}

// suspectUnit recognises a TTL that was sent in the wrong unit, by its ratio to the right one.
func (tr *trial) suspectUnit(ratio float64) {
	switch {
	case ratio > 100_000:
		tr.suspect("go-redis sends a time.Duration as nanoseconds. Pass ttl.Milliseconds().")
	case ratio > 100:
		tr.suspect("EX and EXPIRE take seconds. Use PX or PEXPIRE for milliseconds.")
	case ratio < 0.01:
		tr.suspect("PX and PEXPIRE take milliseconds. Pass ttl.Milliseconds().")
	}
}

// expectHolder checks that the lock's key contains the token of h.
func (tr *trial) expectHolder(node *sim.Node, h *hold) {
	if node.Value(key) != h.token {
		tr.fail("%s holds the lock, but the key does not contain its token.", h.client.Name())
	}
}
