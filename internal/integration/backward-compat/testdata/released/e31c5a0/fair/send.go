package fair

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// once is a command that go-redis sends at most once. If it sent a release again by itself, we could not tell whether the
// key is gone because of the first copy, or because the lease had ended.
type once struct {
	*redis.Cmd
	keys     string // how many the script has
	fate     atomic.Int32
	finished <-chan error // says when go-redis is done with it
}

// The fate of a command: nothing yet, or one of these for good.
const (
	wasWritten = 1 + iota
	withdrawn
)

// NoRetry switches go-redis' own resending off.
func (*once) NoRetry() bool { return true }

var _ = (*redis.Cmd).NoRetry // go-redis before v9.19 doesn't ask for it, and must not compile here

// Args returns the words of the command. One that was withdrawn before go-redis writes it does nothing.
func (c *once) Args() []any {
	if c.fate.Load() == withdrawn {
		return []any{"PING"}
	}
	return c.Cmd.Args()
}

// newOnce makes a command of the words of a request.
func newOnce(ctx context.Context, words []any) *once {
	c := &once{keys: strconv.Itoa(words[2].(int))}
	words = slices.Clone(words) // a hook may change them
	words[2] = (*numKeys)(c)
	c.Cmd = redis.NewCmd(ctx, words...)
	return c
}

// numKeys is a number that notes whether go-redis writes the command. That somebody asks for Args says nothing: a tracing hook does so too,
// and a ClusterClient that looks for the server.
type numKeys once

func (n *numKeys) String() string { return n.keys }

// MarshalBinary is what go-redis calls when it has a connection and writes the word.
func (n *numKeys) MarshalBinary() ([]byte, error) {
	if !n.fate.CompareAndSwap(0, wasWritten) && n.fate.Load() == withdrawn {
		return nil, context.Canceled // at the last moment
	}
	return []byte(n.keys), nil
}

// written reports whether Redis may have got the command, or may get it later.
func (c *once) written() bool { return c.fate.Load() == wasWritten }

// send returns when ctx ends. go-redis may go on: by default neither a deadline nor a cancel stops it while it waits for an answer.
func (c *once) send(ctx context.Context, rdb redis.UniversalClient) error {
	c.finished = inBackground(func() error { return rdb.Process(ctx, c) })
	select {
	case err := <-c.finished:
		rethrowPanic(err)
		return c.Err()
	case <-ctx.Done():
		c.fate.CompareAndSwap(0, withdrawn)
		return ctx.Err()
	}
}

// inBackground calls do in a goroutine of its own, which may outlast the caller.
func inBackground(do func() error) <-chan error {
	result := make(chan error, 1)
	go func() {
		defer close(result)
		result <- catchPanic(do)
	}()
	return result
}

// catchPanic returns a panic as an error. In a goroutine of ours, a hook of the client that panics would end the process.
func catchPanic(do func() error) (err error) {
	defer func() {
		if thrown := recover(); thrown != nil {
			err = panicked{thrown}
		}
	}()
	return do()
}

// panicked is what a hook of the client has thrown.
type panicked struct{ value any }

func (p panicked) Error() string { return fmt.Sprintf("a hook panicked: %v", p.value) }

// rethrowPanic lets a panic reach the caller, who may recover.
func rethrowPanic(err error) {
	if p, ok := err.(panicked); ok {
		panic(p.value)
	}
}
