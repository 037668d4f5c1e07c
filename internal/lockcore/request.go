package lockcore

import (
	"context"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// A Request is one call of a Lua script. It may be sent several times, so every script must be
// idempotent. A Request is not safe for concurrent use.
type Request struct {
	Args []any

	// SingleKeyScript is optional. It is sent instead, with only the first key, if a slot migration
	// has blocked the previous send.
	SingleKeyScript string

	SentAt     time.Time // Redis cannot have executed the script before this time
	MayHaveRun bool      // a send's outcome is unknown: Redis may have run it, or still may

	rdb           redis.UniversalClient
	script        string
	keys          []string
	blocking      bool           // see Options.Blocking
	slotMigrating bool           // a slot migration blocked the previous send
	inFlight      sync.WaitGroup // sends that go-redis has not finished, including abandoned ones
}

// NewRequest returns a request that has not been sent.
func NewRequest(rdb redis.UniversalClient, script string, keys []string, args ...any) *Request {
	return &Request{rdb: rdb, script: script, keys: keys, Args: args}
}

// AwaitAbandonedSends waits until go-redis has finished every send, and so no longer holds one back
// that a later command could overtake.
func (r *Request) AwaitAbandonedSends() { r.inFlight.Wait() }

// sendOnce sends the request once and returns the reply or go-redis's error.
func (r *Request) sendOnce(ctx context.Context) (any, error) {
	if err := ContextErr(ctx); err != nil {
		return nil, err
	}
	if !r.MayHaveRun {
		r.SentAt = time.Now()
	}
	reply, err := r.process(ctx)
	if err != nil && classify(err).mayHaveRun {
		r.MayHaveRun = true
	}
	r.slotMigrating = IsSlotMigrating(err)
	return reply, err
}

// process sends the command. Unless the request is blocking, it uses a goroutine, so that it can
// return as soon as ctx is done. By default, go-redis ignores the context while it awaits a reply.
func (r *Request) process(ctx context.Context) (any, error) {
	cmd := r.newCmd(ctx)
	if r.blocking {
		return execute(ctx, r.rdb, cmd)
	}

	type result struct {
		reply any
		err   error
	}
	done := make(chan result, 1)
	r.inFlight.Add(1)
	go func() {
		defer r.inFlight.Done()
		reply, err := execute(ctx, r.rdb, cmd)
		done <- result{reply, err}
	}()

	select {
	case res := <-done:
		return res.reply, res.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// execute sends cmd and waits for its result.
func execute(ctx context.Context, rdb redis.UniversalClient, cmd *noRetryCmd) (_ any, err error) {
	defer CapturePanic(&err)
	if err := rdb.Process(ctx, cmd); err != nil {
		return nil, err
	}
	return cmd.Result() // an asynchronous client blocks here instead of in Process
}

// newCmd builds the same command as go-redis's Eval. Each send needs its own, because hooks may
// modify the arguments.
func (r *Request) newCmd(ctx context.Context) *noRetryCmd {
	script, keys := r.script, r.keys
	if r.slotMigrating && r.SingleKeyScript != "" {
		script, keys = r.SingleKeyScript, r.keys[:1]
	}

	const firstKeyPos = 3
	args := make([]any, 0, firstKeyPos+len(keys)+len(r.Args))
	args = append(args, "eval", script, len(keys))
	for _, key := range keys {
		args = append(args, key)
	}
	args = append(args, r.Args...)

	cmd := redis.NewCmd(ctx, args...)
	cmd.SetFirstKeyPos(firstKeyPos)
	return &noRetryCmd{cmd}
}

// noRetryCmd is a command that go-redis does not retry. After a hidden retry of a release, a
// missing key could mean either that the first send deleted it or that the lock had been lost.
type noRetryCmd struct{ *redis.Cmd }

// NoRetry implements redis.Cmder.
func (*noRetryCmd) NoRetry() bool { return true }
