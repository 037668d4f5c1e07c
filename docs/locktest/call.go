package locktest

import (
	"fmt"
	"runtime/debug"
	"testing/synctest"
	"time"
)

// call is a call into the adapter. It runs on its own goroutine, because a fault may suspend it and
// because it may block or panic.
type call struct {
	trial *trial
	name  string
	done  chan struct{}

	// Valid once done is closed.
	err   error
	crash string // set if the function did not return normally
}

// start runs fn until it returns or blocks.
func (tr *trial) start(name string, fn func() error) *call {
	c := &call{trial: tr, name: name, done: make(chan struct{})}
	go func() {
		defer close(c.done)
		returned := false
		defer func() {
			if value := recover(); value != nil {
				c.crash = fmt.Sprintf("%s panicked: %v\n\n%s", name, value, debug.Stack())
			} else if !returned {
				c.crash = name + " called t.Fatal or runtime.Goexit; return an error instead"
			}
		}()
		c.err = fn()
		returned = true
	}()
	synctest.Wait()
	return c
}

// await waits for the call. It returns a description of the problem if the call blocks or panics.
func (c *call) await() (problem string) {
	timeout := 2*c.trial.ttl + time.Minute
	select {
	case <-c.done:
		synctest.Wait()
		return c.crash
	case <-time.After(timeout):
		return fmt.Sprintf("%s blocks: it did not return within %v of virtual time",
			c.name, timeout)
	}
}

// result waits for the call and returns its error. It ends the trial if the call blocks or panics.
func (c *call) result() error {
	if problem := c.await(); problem != "" {
		c.trial.abort(problem)
	}
	return c.err
}
