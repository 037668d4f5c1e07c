package lockcore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
)

// replyError is an error reply from Redis.
type replyError string

func (e replyError) Error() string { return string(e) }
func (replyError) RedisError()     {}

func TestClassify(t *testing.T) {
	var (
		permanent = errorClass{}
		unknown   = errorClass{mayHaveRun: true}
		notRun    = errorClass{retryable: true}
		demoted   = errorClass{retryable: true, staleConn: true}
		noReply   = errorClass{retryable: true, mayHaveRun: true}
		proxy     = errorClass{retryable: true, mayHaveRun: true, fromProxy: true}
		broken    = errorClass{retryable: true, mayHaveRun: true, staleConn: true}
	)
	const idleConns = 10
	tests := []struct {
		err     error
		class   errorClass
		resends int
	}{
		{replyError("NOPERM no permissions"), permanent, 0},
		{replyError("ERR DB index is out of range"), permanent, 0},
		{replyError("ERR This instance has cluster support disabled"), permanent, 0},
		{replyError("ERR SELECT is not allowed in cluster mode"), permanent, 0},
		{replyError("ERR unknown command 'cluster'"), permanent, 0},
		{redis.ErrClosed, permanent, 0},
		{fmt.Errorf("no such master: %w", redis.Nil), permanent, 0},
		{replyError("LOADING Redis is loading"), notRun, 0},
		{replyError("ERR Error running script: -NOREPLICAS Not enough"), notRun, 0},
		{redis.ErrPoolTimeout, notRun, 0},
		{fmt.Errorf("%w: slot 1", redis.ErrClusterTopologyUnhealthy), notRun, 0},
		{&net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}, notRun, 0},
		{&net.OpError{Op: "dial", Err: syscall.ETIMEDOUT}, notRun, 0},
		{replyError("READONLY You can't write"), demoted, idleConns + 1},
		{&net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}, noReply, 3},
		{context.DeadlineExceeded, noReply, 3},
		{replyError("upstream failure"), proxy, 0},
		{replyError(""), proxy, 0},
		{fmt.Errorf("hook: %w", replyError("OOM command not allowed")), permanent, 0},
		{replyError("ERR backend connection reset"), unknown, 3},
		{replyError("MOVED 3999 127.0.0.1:6381"), unknown, 3},
		{fmt.Errorf("EVAL: %w", replyError("no upstream host")), proxy, 0},
		{io.EOF, broken, idleConns + 1},
		{&net.OpError{Op: "write", Err: syscall.ETIMEDOUT}, broken, idleConns + 1},
		{errors.New("an error from a hook"), broken, idleConns + 1},
	}
	for _, tt := range tests {
		class := classify(tt.err)
		assert.Equal(t, tt.class, class, tt.err)
		assert.Equal(t, tt.resends, class.maxResends(idleConns), tt.err)
	}
}

func TestBackoffDoublesUpToMaximum(t *testing.T) {
	opts := Options{MinBackoff: time.Second, MaxBackoff: 5 * time.Second}
	b := opts.newBackoff()
	for _, seconds := range []time.Duration{1, 2, 4, 5, 5} {
		delay := b.Next()
		assert.GreaterOrEqual(t, delay, seconds*time.Second/2)
		assert.LessOrEqual(t, delay, seconds*time.Second)
	}
}

func TestBackoffSkipsAndResets(t *testing.T) {
	opts := Options{MinBackoff: time.Second, MaxBackoff: time.Hour}
	b := opts.newBackoff()
	b.SkipToMaximum()
	assert.GreaterOrEqual(t, b.Next(), time.Hour/2)
	b.Reset()
	assert.LessOrEqual(t, b.Next(), time.Second)
}

func TestPatienceCountsFromFirstFailure(t *testing.T) {
	outage := retryableError{io.EOF}
	attempts := []struct {
		second int64
		err    error
		retry  bool
	}{
		{0, outage, true},
		{4, HeldError{}, true},
		{60, outage, true},
		{70, retryableError{redis.ErrPoolTimeout}, true},
		{80, outage, true},
		{84, outage, true},
		{85, outage, false},
	}
	state := waitState{patience: 5 * time.Second, limit: time.Now().Add(time.Hour)}
	for _, attempt := range attempts {
		now := time.Unix(attempt.second, 0)
		state.record(attempt.err, now)
		assert.Equal(t, attempt.retry, state.shouldRetry(now), "second %d", attempt.second)
	}
}

func TestInterruptedAttemptKeepsOutageCause(t *testing.T) {
	var state waitState
	state.record(retryableError{io.EOF}, time.Now())
	err := state.finalErr(retryableError{context.DeadlineExceeded})
	assert.ErrorIs(t, err, io.EOF)
	assert.ErrorIs(t, err, context.DeadlineExceeded)
}

func TestBusyReplyAtTheDeadlineEndsAnOutage(t *testing.T) {
	var state waitState
	state.record(retryableError{io.EOF}, time.Now())
	assert.Equal(t, HeldError{}, state.finalErr(HeldError{}))
}

// busyThenSilent replies once that the lock is busy, and then lets every command time out.
type busyThenSilent struct {
	redis.UniversalClient
	replied bool
}

func (c *busyThenSilent) Process(ctx context.Context, cmd redis.Cmder) error {
	if c.replied {
		<-ctx.Done()
		return ctx.Err()
	}
	c.replied = true
	cmd.(*noRetryCmd).SetVal(int64(1000))
	return nil
}

func TestLockWithoutPatienceReportsContentionAtDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), DefaultRequestTimeout/2)
		defer cancel()
		opts := DefaultOptions()
		opts.Patience = 0
		server := NewServer(&busyThenSilent{})
		attempt := func(ctx context.Context, call *Call) (*Lease, error) {
			lease := server.NewLeaseWithToken(call, "token")
			return lease, lease.Acquire(ctx)
		}
		call := opts.NewLockCall(ctx, "order:1", time.Minute)

		_, err := Wait(ctx, call, attempt, call.BackOff)
		assert.ErrorIs(t, err, ErrNotAcquired)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		time.Sleep(time.Minute) // virtual time, for the rollback
	})
}
