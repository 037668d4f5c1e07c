package watchdog

import (
	"context"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// A request is one call of a Lua script. It may be sent several times, so every script must be
// idempotent. A request is not safe for concurrent use.
type request struct {
	rdb    redis.UniversalClient
	script string
	keys   []string
	args   []any

	sentAt     time.Time      // Redis cannot have executed the script before this time
	mayHaveRun bool           // a send's outcome is unknown: Redis may have run it, or still may
	inFlight   sync.WaitGroup // sends that go-redis has not finished, including abandoned ones
}

func newRequest(rdb redis.UniversalClient, script string, keys []string, args ...any) *request {
	return &request{rdb: rdb, script: script, keys: keys, args: args}
}

// sendOnce sends the request once and returns the reply or go-redis's error.
func (r *request) sendOnce(ctx context.Context) (any, error) {
	if err := contextErr(ctx); err != nil {
		return nil, err
	}
	if !r.mayHaveRun {
		r.sentAt = time.Now()
	}
	reply, err := r.processCancellable(ctx)
	if err != nil && classify(err).mayHaveRun {
		r.mayHaveRun = true
	}
	return reply, err
}

// processCancellable runs the command in a goroutine, so that it can return as soon as ctx is
// done. By default, go-redis ignores the context while it waits for a reply.
func (r *request) processCancellable(ctx context.Context) (any, error) {
	type result struct {
		reply any
		err   error
	}
	cmd := r.newCmd(ctx)
	done := make(chan result, 1)
	r.inFlight.Add(1)
	go func() {
		defer r.inFlight.Done()
		reply, err := process(ctx, r.rdb, cmd)
		done <- result{reply, err}
	}()

	select {
	case res := <-done:
		return res.reply, res.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// process executes cmd and waits for its result.
func process(ctx context.Context, rdb redis.UniversalClient, cmd *noRetryCmd) (_ any, err error) {
	defer capturePanic(&err)
	if err := rdb.Process(ctx, cmd); err != nil {
		return nil, err
	}
	return cmd.Result() // an asynchronous client blocks here instead of in Process
}

// newCmd builds the same command as go-redis's Eval. Each send needs its own, because hooks may
// modify the arguments.
func (r *request) newCmd(ctx context.Context) *noRetryCmd {
	const firstKeyPos = 3
	args := make([]any, 0, firstKeyPos+len(r.keys)+len(r.args))
	args = append(args, "eval", r.script, len(r.keys))
	for _, key := range r.keys {
		args = append(args, key)
	}
	args = append(args, r.args...)

	cmd := redis.NewCmd(ctx, args...)
	cmd.SetFirstKeyPos(firstKeyPos)
	return &noRetryCmd{cmd}
}

// noRetryCmd is a command that go-redis does not retry. After a hidden retry of a release, a
// missing key could mean either that the first send deleted it or that the lock had been lost.
type noRetryCmd struct{ *redis.Cmd }

// NoRetry implements redis.Cmder.
func (*noRetryCmd) NoRetry() bool { return true }
