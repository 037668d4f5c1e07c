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

	"example.com/redislock/internal/resp"
	"example.com/redislock/internal/sim"
)

const (
	key = "lock:order"
	ttl = 30 * time.Second

	// outageReply is an error that go-redis does not retry.
	outageReply = "ERR unavailable"
)

// trial is one run of a scenario. It starts with one node and two clients.
type trial struct {
	ctx   context.Context // cancelled when the scenario ends
	world *sim.World
	node  *sim.Node
	a, b  *client

	faultPosition int // which command the fault hits, counted from 1
	faultFired    atomic.Bool
	report        string // describes the violation, if there was one
}

func (tr *trial) run(t *testing.T, scenario func(*trial)) {
	defer tr.recoverLeak()
	sim.Run(t, func(w *sim.World) {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		tr.ctx = ctx
		tr.world = w
		tr.node = w.AddNode("1")
		tr.a = newClient(w, "A", tr.node)
		tr.b = newClient(w, "B", tr.node)

		var wg sync.WaitGroup
		wg.Go(func() { scenario(tr) }) // on its own goroutine, which fail can end
		wg.Wait()
	})
}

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
		tr.report = tr.describe("Your code leaks a goroutine: it is still waiting a minute " +
			"after its context was cancelled. Does it send to a channel that nobody reads?")
	}
}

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
		tr.fail("The key expires in %v; want %v.", got.Round(time.Millisecond), want)
	}
}

// expectHolder checks that the lock's key contains the token of h.
func (tr *trial) expectHolder(node *sim.Node, h *hold) {
	if node.Value(key) != h.token {
		tr.fail("%s holds the lock, but the key does not contain its token.", h.client.Name())
	}
}
