package locktest

import (
	"fmt"
	"runtime/debug"
	"testing/synctest"
	"time"
)

// caller is a goroutine that calls into the adapter. A fault may suspend it, and a call may block
// or panic, so it cannot be the scenario's goroutine. The caller that acquires a lock also releases
// it, because some locks belong to a goroutine.
type caller struct {
	trial *trial
	queue chan func()
}

func (tr *trial) newCaller() *caller {
	const backlog = 8 // Calls queue up behind one that blocks.
	c := &caller{trial: tr, queue: make(chan func(), backlog)}
	go func() {
		for {
			select {
			case fn := <-c.queue:
				fn()
			case <-tr.ended:
				return
			}
		}
	}()
	return c
}

// call is a call into the adapter.
type call struct {
	caller *caller
	name   string
	done   chan struct{}

	// Valid once done is closed.
	err         error
	abnormalEnd string // describes a panic or a Goexit
}

// start runs fn until it returns or blocks.
func (c *caller) start(name string, fn func() error) *call {
	call := &call{caller: c, name: name, done: make(chan struct{})}
	c.queue <- func() { call.run(fn) }
	synctest.Wait()
	return call
}

func (c *call) run(fn func() error) {
	defer close(c.done)
	returned := false
	defer func() {
		if value := recover(); value != nil {
			c.abnormalEnd = fmt.Sprintf("%s panicked: %v\n\n%s", c.name, value, debug.Stack())
		} else if !returned {
			c.abnormalEnd = c.name + " called t.Fatal or runtime.Goexit; return an error instead"
		}
	}()
	c.err = fn()
	returned = true
}

// blocks waits for the call, and reports whether it fails to return in any reasonable time.
func (c *call) blocks() bool {
	select {
	case <-c.done:
		synctest.Wait()
		return false
	case <-time.After(c.caller.trial.patience()):
		return true
	}
}

// blockage describes a call that blocks.
func (c *call) blockage() string {
	return fmt.Sprintf("%s blocks: it did not return within %v of virtual time",
		c.name, c.caller.trial.patience())
}

// await waits for the call. It returns a description of the problem if the call blocks or panics.
func (c *call) await() (problem string) {
	if c.blocks() {
		return c.blockage()
	}
	return c.abnormalEnd
}

// result waits for the call and returns its error. It ends the trial if the call blocks or panics.
func (c *call) result() error {
	if problem := c.await(); problem != "" {
		c.caller.trial.abort(problem)
	}
	return c.err
}
