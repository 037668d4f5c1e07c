package limits_test

import (
	"context"
	"net"
	"os"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// lateContext is cancelled a moment after its deadline, as on a busy machine.
type lateContext struct {
	context.Context
	deadline time.Time
}

func (c lateContext) Deadline() (time.Time, bool) { return c.deadline, true }

func (f *fixture) lateTimeout(d time.Duration) context.Context {
	return lateContext{f.timeout(d + 2*ms), time.Now().Add(d)}
}

// Chapters 01 and 02 ignore this rare case. 06 and 07 do not pass the deadline to go-redis.
func TestDeadlineDuringARetryIsBusy(t *testing.T) {
	assertBusy := func(f *fixture) {
		err := f.Do(f.lateTimeout(time.Second), name, ttl, f.mustNotRun)
		assert.ErrorIs(f, err, f.chapter.ErrNotAcquired)
		assert.ErrorIs(f, err, context.DeadlineExceeded)
	}
	t.Run("reading", func(t *testing.T) {
		forEach(t, chapters(3, 5), func(f *fixture) {
			f.lockAsRival()
			time.AfterFunc(ms, func() { f.silence(resp.Acquires, 1) })
			assertBusy(f)
		}, contextTimeoutEnabled)
	})
	// go-redis reports this timeout without the context's error.
	t.Run("writing", func(t *testing.T) {
		forEach(t, chapters(3, 5), func(f *fixture) {
			f.lockAsRival()
			f.failRetryAt(time.Second, &net.OpError{Op: "write", Err: os.ErrDeadlineExceeded})
			assertBusy(f)
		})
	})
}

func TestFailureDuringARetryIsNotBusy(t *testing.T) {
	for title, tc := range map[string]struct {
		at  time.Duration
		err error
	}{
		"timeout before the deadline": {time.Second - ms, os.ErrDeadlineExceeded},
		"timeout long after it":       {5 * time.Second, os.ErrDeadlineExceeded},
		"hook's own deadline":         {time.Second - ms, context.DeadlineExceeded},
		"error after the deadline":    {time.Second + ms, sim.ErrorReply("OOM no memory")},
	} {
		t.Run(title, func(t *testing.T) {
			forEach(t, chapters(1, 5), func(f *fixture) {
				f.lockAsRival()
				f.failRetryAt(tc.at, tc.err)
				err := f.Do(f.lateTimeout(time.Second), name, ttl, f.mustNotRun)
				assert.ErrorIs(f, err, tc.err)
				assert.NotErrorIs(f, err, f.chapter.ErrNotAcquired)
			})
		})
	}
}

func TestDeadlineDuringTheFirstAttemptIsNotBusy(t *testing.T) {
	forEach(t, chapters(1, 5), func(f *fixture) {
		f.lockAsRival()
		f.silence(resp.Acquires, 1)
		err := f.Do(f.lateTimeout(time.Second), name, ttl, f.mustNotRun)
		assert.ErrorIs(f, err, context.DeadlineExceeded)
		assert.NotErrorIs(f, err, f.chapter.ErrNotAcquired)
	}, contextTimeoutEnabled)
}

// failRetryAt makes A's second attempt to acquire last until the given time, and fail with err.
func (f *fixture) failRetryAt(at time.Duration, err error) {
	f.rdbs[0].AddHook(sim.HookFunc(
		func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
			if f.Now() == 0 {
				return next(ctx, cmd)
			}
			time.Sleep(at - f.Now())
			return err
		}))
}
