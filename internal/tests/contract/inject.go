package contract

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// Error replies from Redis. The first three are retryable.
const (
	replyLoading  = "LOADING Redis is loading the dataset in memory"
	replyReadOnly = "READONLY You can't write against a read only replica."
	replyBusy     = "BUSY Redis is busy running a script. " +
		"You can only call SCRIPT KILL or SHUTDOWN NOSAVE."
	replyOOM       = "OOM command not allowed when used memory > 'maxmemory'."
	replyPermanent = "NOPERM this user has no permissions to run the 'eval' command"
)

// Error replies from a proxy, in Envoy's words.
const (
	replyNoUpstream      = "no upstream host" // it has not forwarded the command
	replyUpstreamFailure = "upstream failure" // it has, but got no reply
)

// sendsPerCommand is how often a command is sent before a broken connection becomes an error: once,
// plus three retries.
const sendsPerCommand = 4

// always is a fault count that no lock's retries exhaust.
const always = 1000

// errInjected is an error or a panic value that comes from the caller's own code.
var errInjected = errors.New("the card was declined")

// onMatch returns a matcher that calls f whenever m matches.
func onMatch(m resp.Match, f func()) resp.Match {
	return func(args []string) bool {
		if !m(args) {
			return false
		}
		f()
		return true
	}
}

// nthMatch returns a matcher for only the nth command that m matches.
func nthMatch(m resp.Match, n int32) resp.Match {
	var count atomic.Int32
	return func(args []string) bool { return m(args) && count.Add(1) == n }
}

// loseAllReplies drops the reply to every matching command until restore is called.
func (c *client) loseAllReplies(m resp.Match) (restore func()) {
	var restored atomic.Bool
	c.LoseReply(func(args []string) bool { return !restored.Load() && m(args) }, always)
	return func() { restored.Store(true) }
}

// replaceNextReply sends the next matching command, and returns an error reply whatever its result.
func (c *client) replaceNextReply(m resp.Match, reply string) {
	isNext := nthMatch(m, 1)
	c.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		err := next(ctx, cmd)
		if isNext(sim.Args(cmd)) {
			return sim.ErrorReply(reply)
		}
		return err
	})
}

// rejectFor answers the matching commands with an error reply for d, without sending them.
func (c *client) rejectFor(d time.Duration, m resp.Match, reply string) {
	end := time.Now().Add(d)
	c.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if m(sim.Args(cmd)) && time.Now().Before(end) {
			return sim.ErrorReply(reply)
		}
		return next(ctx, cmd)
	})
}

// delayNext runs f and holds its first matching command in the network for d of virtual time.
func (c *client) delayNext(m resp.Match, d time.Duration, f func()) {
	command := c.DeliverLate(m)
	var wg sync.WaitGroup
	wg.Go(f)
	c.t.advance(d)
	command.Deliver()
	wg.Wait()
}

// addHook installs a go-redis hook for every command except the connection handshake.
func (c *client) addHook(hook sim.HookFunc) {
	filtered := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if resp.IsSetup([]string{cmd.Name()}) {
			return next(ctx, cmd)
		}
		return hook(ctx, cmd, next)
	}
	c.Redis().AddHook(sim.HookFunc(filtered))
}

// beforeCommand calls f with each command's context before the command is sent.
func (c *client) beforeCommand(f func(context.Context)) {
	c.addHook(func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		f(ctx)
		return next(ctx, cmd)
	})
}

// countInFlight returns a live count of the commands that go-redis has not finished.
func (c *client) countInFlight() *atomic.Int32 {
	var inFlight atomic.Int32
	c.addHook(inFlightHook(&inFlight))
	return &inFlight
}

// inFlightHook returns a hook that counts each command until go-redis has finished it.
func inFlightHook(inFlight *atomic.Int32) sim.HookFunc {
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		inFlight.Add(1)
		defer inFlight.Add(-1)
		return next(ctx, cmd)
	}
}

// addLatency delays every command by d of virtual time.
func (c *client) addLatency(d time.Duration) { c.addHook(sim.Delay(d)) }

// panicOnCommands makes a hook panic with errInjected until restore is called.
func (c *client) panicOnCommands() (restore func()) {
	var restored atomic.Bool
	c.beforeCommand(func(context.Context) {
		if !restored.Load() {
			panic(errInjected)
		}
	})
	return func() { restored.Store(true) }
}
