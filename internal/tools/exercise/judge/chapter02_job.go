package judge

import (
	"context"
	"errors"
	"strings"
	"time"
)

var (
	errWork  = errors.New("the work failed")
	errPanic = errors.New("the work panicked") // as an outcome, it makes the work panic
)

// job is a call to Do. Its work runs until the scenario ends it.
type job struct {
	*call
	cancel  context.CancelFunc
	workCtx context.Context // valid once started is closed
	started chan struct{}
	outcome chan error
}

func (s Lock02) do(tr *trial, c *client) *job { return s.doWithTTL(tr, c, ttl) }

func (s Lock02) doWithTTL(tr *trial, c *client, ttl time.Duration) *job {
	tr.hideScripts = true
	ctx, cancel := context.WithCancel(tr.ctx)
	j := &job{cancel: cancel, started: make(chan struct{}), outcome: make(chan error)}
	work := func(workCtx context.Context) error {
		c.note("starts the work")
		j.workCtx = workCtx
		close(j.started)
		select {
		case err := <-j.outcome:
			if err == errPanic {
				c.note("the work panics")
				panic(errPanic)
			}
			c.note("ends the work")
			return err
		case <-tr.ctx.Done():
			return nil
		}
	}
	j.call = tr.start(c, "Do", func() (_ bool, err error) {
		defer recoverWorkPanic(&err)
		return true, s.Do(ctx, c.rdb, strings.TrimPrefix(key, "lock:"), ttl, work)
	})
	return j
}

// recoverWorkPanic lets any panic of the solution's own continue.
func recoverWorkPanic(err *error) {
	value := recover()
	if value == errPanic {
		*err = errPanic
	} else if value != nil {
		panic(value)
	}
}

func (j *job) expectStarted() *job {
	select {
	case <-j.started:
	case <-j.done:
		j.trial.fail("%s returned %v without running the work.", j.name, j.err)
	case <-time.After(callTimeout):
		j.trial.fail("%s did not run the work, although the lock is free.", j.name)
	}
	return j
}

func (j *job) expectNotStarted() {
	select {
	case <-j.started:
		j.trial.fail("%s ran the work without holding the lock.", j.name)
	default:
	}
}

// finish makes the work return err, and waits for Do.
func (j *job) finish(err error) *job {
	j.outcome <- err
	j.within(callTimeout)
	return j
}

// expectMatch checks that the error of a job that has finished matches want.
func (j *job) expectMatch(want error, description string) {
	if !errors.Is(j.err, want) {
		j.trial.fail("%s returned %v; want %s.", j.name, j.err, description)
	}
}
