package lockcore

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
)

func TestEndOfWaitIsTheEarlierLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for maxWait, want := range map[time.Duration]time.Duration{
			-Unlimited: 0, time.Second: time.Second, time.Hour: time.Minute, Unlimited: time.Minute,
		} {
			opts := Options{MaxWait: maxWait}
			call := opts.NewLockCall(ctx, "order:1", time.Minute)
			assert.Equal(t, want, call.EndOfWait.Sub(call.Began), maxWait)
		}
	})
}

func TestOnlyLockRetriesAProxysErrorWithinAnAttempt(t *testing.T) {
	opts := DefaultOptions()
	err := MarkRetryable(replyError("upstream failure"))
	assert.True(t, opts.NewLockCall(t.Context(), "a", time.Minute).retryPolicy().shouldRetry(err))
	assert.False(t, opts.NewTryLockCall("a", time.Minute).retryPolicy().shouldRetry(err))
}

// fakeClient gives every command to process.
type fakeClient struct {
	redis.UniversalClient
	process func(cmd *noRetryCmd) error
}

func (c fakeClient) Process(_ context.Context, cmd redis.Cmder) error {
	return c.process(cmd.(*noRetryCmd))
}

func TestBusyErrorIsBareOnlyForTryLock(t *testing.T) {
	server := NewServer(fakeClient{process: func(cmd *noRetryCmd) error {
		cmd.SetVal(int64(999))
		return nil
	}})
	opts := DefaultOptions()
	acquire := func(call *Call) error {
		return server.NewLeaseWithToken(call, "token").Acquire(t.Context())
	}
	assert.Same(t, ErrNotAcquired, acquire(opts.NewTryLockCall("a", time.Minute)))
	assert.Equal(t, HeldError{time.Second}, acquire(opts.NewLockCall(t.Context(), "a", time.Minute)))
}

func TestCancelledAcquireWaitsOnlyUntilItsRollbackHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const roundTrip = UnlockGrace / 5
		ctx, cancel := context.WithCancel(t.Context())
		server := NewServer(fakeClient{process: func(cmd *noRetryCmd) error {
			if cmd.Args()[1] == acquireScript {
				cancel()
				return io.EOF
			}
			time.Sleep(roundTrip)
			cmd.SetVal(ReplyOK)
			return nil
		}})
		opts := DefaultOptions()
		lease := server.NewLeaseWithToken(opts.NewTryLockCall("a", time.Minute), "token")
		start := time.Now()
		assert.ErrorIs(t, lease.Acquire(ctx), context.Canceled)
		lease.AwaitRollback(ctx)
		assert.Equal(t, roundTrip, time.Since(start))
	})
}

func TestZeroLockerHasNoClient(t *testing.T) {
	assert.ErrorIs(t, (*Server)(nil).Err(), ErrNoClient)
}
