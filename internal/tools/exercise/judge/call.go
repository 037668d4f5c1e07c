package judge

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

// call is a call into the solution. It has its own goroutine, because a fault may suspend it.
type call struct {
	trial *trial
	name  string // "A's Acquire"
	done  chan struct{}

	mu      sync.Mutex
	scripts []script // in the order in which they were first sent

	// Valid once done is closed.
	ok  bool
	err error
}

// start calls fn and returns when it has finished or is blocked. A panic is not recovered, so that
// the reader gets its stack trace.
func (tr *trial) start(caller *client, name string, fn func() (bool, error)) *call {
	c := &call{trial: tr, name: caller.Name() + "'s " + name, done: make(chan struct{})}
	caller.running.Store(c)
	caller.note("calls " + name)
	go func() {
		c.ok, c.err = fn()
		caller.running.Store(nil)
		close(c.done)
	}()
	synctest.Wait()
	return c
}

// within fails the trial unless the call returns within timeout.
func (c *call) within(timeout time.Duration) *call {
	c.trial.lastCall = c
	select {
	case <-c.done:
		synctest.Wait()
	case <-time.After(timeout):
		c.trial.fail("%s did not return within %v.", c.name, timeout)
	}
	return c
}

// callTimeout is shorter than ttl, so that waiting for a busy lock is reported as such.
const callTimeout = 10 * time.Second

// Common ways to misread or lose a reply, in Go and in Lua.
const (
	goTrap = "If you compare Result() with 0 or 1, use Int64() instead: an int64 never " +
		"equals an int."
	luaTrap = "In Lua, a missing key or a refused SET NX gives false, not nil, and 0 is true. " +
		returnTrap
	returnTrap = "If the script returns the wrong value, check its conditions and each return."
)

// hintIfScript waits for the call. If it has sent a script, the hints follow the likely cause.
// List the one about Go first. It moves to the end if the call's result agrees with the script's.
func (c *call) hintIfScript(hints ...string) *call {
	c.within(callTimeout)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.scripts) == 0 {
		return c
	}
	scriptSucceeded := !c.scripts[0].returnedZero() && !c.scripts[0].returnedNil()
	if c.ok == scriptSucceeded {
		slices.Reverse(hints)
	}
	c.trial.cause += " " + strings.Join(hints, " ")
	return c
}

// hintIfNil adds returnTrap to the cause of a wrong result if a script has returned nil, because Go
// code that ignores redis.Nil hides a missing return.
func (c *call) hintIfNil() {
	if c.scriptReturnedNil() && !strings.Contains(c.trial.cause, returnTrap) {
		c.trial.cause += " " + returnTrap
	}
}

// result waits for the call, which must not return an error.
func (c *call) result() bool {
	if c.within(callTimeout).err != nil {
		c.reportError()
	}
	return c.ok
}

// reportError fails the trial. Some errors say more about the cause than the scenario can.
func (c *call) reportError() {
	message := fmt.Sprint(c.err) // Unlike Error, this survives a nil pointer.
	// In chapter 07, a traced script may go through broadcast, which keeps only an error's text.
	isNil := errors.Is(c.err, redis.Nil) || strings.Contains(message, redis.Nil.Error())
	fromRedis := errors.As(c.err, new(redis.Error)) ||
		(!c.trial.hideScripts && strings.Contains(message, "ERR "))
	switch {
	case isNil && c.scriptReturnedNil():
		c.trial.suspect("A script gives redis.Nil when it returns nil, false or nothing. If yours " +
			"should not, it lacks a return, takes the wrong branch or returns the wrong value. " +
			"If it should, that is not a failure, so check for it with errors.Is(err, redis.Nil).")
		c.trial.fail("%s returned redis.Nil as an error.", c.name)
	case isNil:
		c.trial.suspect("GET of a missing key gives redis.Nil, and so does a refused SET NX. " +
			"That is not a failure, so check for it with errors.Is(err, redis.Nil).")
		c.trial.fail("%s returned redis.Nil as an error.", c.name)
	case strings.Contains(message, "NOSCRIPT"):
		c.trial.suspect("EvalSha works only if Redis has cached the script. Use Eval or Script.Run.")
	case strings.Contains(message, "near '!'"):
		c.trial.suspect(`In Lua, write "~=" instead of "!=", and "not" instead of "!".`)
	case fromRedis && !strings.Contains(message, outageReply):
		c.trial.suspect("The request to Redis has a mistake, or lacks a key or an argument.")
		c.hintIfScript("In a script, KEYS and ARGV count from 1, arguments are strings, and a nil " +
			"reply is false.")
	case strings.Contains(message, wrappedNil), strings.HasSuffix(message, ": <nil>"):
		// Keep the scenario's cause: after another mistake, a correct error path can print a nil.
		c.trial.cause += " Or the code wraps a nil error, which prints as <nil>. fmt.Errorf " +
			"never returns nil, so call it only if err != nil."
	}
	c.trial.fail("%s returned an error: %s", c.name, message)
}

// expect waits for the call and checks its result.
func (c *call) expect(want bool, reason string) {
	if got := c.result(); got != want {
		c.hintIfNil()
		c.trial.fail("%s returned %t; want %t, because %s.", c.name, got, want, reason)
	}
}

// expectFailure waits for the call, which must return false, with or without an error.
func (c *call) expectFailure(reason string) {
	if c.within(callTimeout).ok {
		c.trial.fail("%s returned true; want false, because %s.", c.name, reason)
	}
}

// expectError waits for the call, which must return an error. Any error will do.
func (c *call) expectError(reason string) {
	c.within(callTimeout)
	if c.err == nil {
		c.trial.hideScripts = true
		c.trial.fail("%s returned a nil error, although %s.", c.name, reason)
	}
}
