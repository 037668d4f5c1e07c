// These tests need only miniredis, an in-process Redis, so the same techniques work for any lock.
// Its keys expire only when a test calls FastForward. Package synctest gives the client a virtual
// clock, and a go-redis hook injects a fault at an exact command (see intercept).

package reentrant_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	reentrant "example.com/redislock/05-reentrant"
)

const (
	name = "order:1"
	key  = "lock:order:1"
	ttl  = 30 * time.Second
)

func TestAcquireExcludesOthersUntilRelease(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		_, acquired, err := reentrant.Acquire(t.Context(), rdb, key, "owner A", "A", ttl)
		require.NoError(t, err)
		assert.True(t, acquired)

		_, acquired, err = reentrant.Acquire(t.Context(), rdb, key, "owner B", "B", ttl)
		require.NoError(t, err, "a busy lock is not an error")
		assert.False(t, acquired)

		released, err := reentrant.Release(t.Context(), rdb, key, "B")
		require.NoError(t, err)
		assert.False(t, released, "only the holder can release")

		released, err = reentrant.Release(t.Context(), rdb, key, "A")
		require.NoError(t, err)
		assert.True(t, released)
		assert.False(t, server.Exists(key))
	})
}

// After a lost reply, go-redis sends the same command again.
func TestAcquireIsIdempotent(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		for range 2 {
			_, acquired, err := reentrant.Acquire(t.Context(), rdb, key, "owner A", "A", ttl)
			require.NoError(t, err)
			assert.True(t, acquired)
		}
		assert.Equal(t, ttl, server.TTL(key))

		_, err := reentrant.Release(t.Context(), rdb, key, "A")
		require.NoError(t, err)
		assert.False(t, server.Exists(key), "one release is enough")
	})
}

func TestShortTTLIsRejected(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		for _, short := range []time.Duration{-time.Second, 0, 30, 9 * time.Millisecond} {
			err := reentrant.Do(t.Context(), rdb, name, short, mustNotRun(t))
			assert.ErrorContains(t, err, "too short")
		}

		_, _, err := reentrant.Acquire(t.Context(), rdb, key, "owner A", "A", ttl)
		require.NoError(t, err)
		_, err = reentrant.Renew(t.Context(), rdb, key, "A", 0)
		assert.ErrorContains(t, err, "too short")
		leaseCtx := reentrant.Watch(t.Context(), rdb, key, "A", time.Now().Add(ttl), 0)
		assert.ErrorContains(t, context.Cause(leaseCtx), "too short")
		assert.True(t, server.Exists(key))
	})
}

func TestDoWaitsForTheHolder(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		_, _, err := reentrant.Acquire(t.Context(), rdb, key, "owner A", "A", ttl)
		require.NoError(t, err)
		start := time.Now()
		time.AfterFunc(time.Minute, func() { server.Del(key) })

		err = reentrant.Do(t.Context(), rdb, name, ttl, func(context.Context) error {
			assert.WithinRange(t, time.Now(), start.Add(time.Minute), start.Add(61*time.Second))
			assert.True(t, server.Exists(key))
			return assert.AnError
		})
		assert.ErrorIs(t, err, assert.AnError, "the work's error")
		assert.False(t, server.Exists(key))
	})
}

func TestDoStopsWaitingAtContextDeadline(t *testing.T) {
	simulate(t, func(t *testing.T, _ *miniredis.Miniredis, rdb *redis.Client) {
		_, _, err := reentrant.Acquire(t.Context(), rdb, key, "owner A", "A", ttl)
		require.NoError(t, err)

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err = reentrant.Do(ctx, rdb, name, ttl, mustNotRun(t))
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.ErrorIs(t, err, reentrant.ErrBusy)
	})
}

// Redis replied "busy", and nothing has failed since: the wait merely ended during a retry.
func TestDeadlineDuringARetryIsABusyLock(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		server.HSet(key, "token", "A")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		failRetry(t, rdb, func() error {
			<-ctx.Done()
			return ctx.Err()
		})
		err := reentrant.Do(ctx, rdb, name, ttl, mustNotRun(t))
		assert.ErrorIs(t, err, reentrant.ErrBusy)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

func TestOutageDuringARetryIsNotABusyLock(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		server.HSet(key, "token", "A")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		failRetry(t, rdb, func() error {
			<-ctx.Done()
			return io.EOF
		})
		err := reentrant.Do(ctx, rdb, name, ttl, mustNotRun(t))
		assert.ErrorIs(t, err, io.EOF)
		assert.NotErrorIs(t, err, reentrant.ErrBusy)
	})
}

func TestDoReportsAnOutage(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		server.SetError("ERR out of order")
		err := reentrant.Do(t.Context(), rdb, name, ttl, mustNotRun(t))
		assert.ErrorContains(t, err, "out of order")
	})
}

// go-redis returns the context's error if the deadline passes while it tries to reconnect.
func TestTimeoutDuringAnOutageIsNotABusyLock(t *testing.T) {
	simulate(t, func(t *testing.T, _ *miniredis.Miniredis, rdb *redis.Client) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		intercept(t, rdb, key, func(func() error) error {
			<-ctx.Done()
			return ctx.Err()
		})
		err := reentrant.Do(ctx, rdb, name, ttl, mustNotRun(t))
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.NotErrorIs(t, err, reentrant.ErrBusy)
	})
}

func TestDoReleasesAfterPanic(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		assert.PanicsWithValue(t, "boom", func() {
			_ = reentrant.Do(t.Context(), rdb, name, ttl, func(context.Context) error {
				panic("boom")
			})
		})
		assert.False(t, server.Exists(key))
	})
}

func TestDoReportsAFailedRelease(t *testing.T) {
	simulate(t, func(t *testing.T, _ *miniredis.Miniredis, rdb *redis.Client) {
		intercept(t, rdb, "HDEL", func(func() error) error { return io.EOF })
		err := reentrant.Do(t.Context(), rdb, name, ttl, func(context.Context) error {
			return nil
		})
		assert.ErrorContains(t, err, "EOF")
		assert.ErrorIs(t, err, reentrant.ErrLost, "nothing confirms that the lock was still held")
	})
}

func TestDoReportsAnExpiredKey(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		err := reentrant.Do(t.Context(), rdb, name, ttl, func(context.Context) error {
			server.FastForward(ttl)
			return nil
		})
		assert.ErrorIs(t, err, reentrant.ErrLost)
		assert.EqualError(t, err, fmt.Sprintf("lock lost: %q", key))
	})
}

// With a reused token, an attempt could find an earlier attempt's key, and assume a full TTL.
func TestDoUsesANewTokenForEachAttempt(t *testing.T) {
	simulate(t, func(t *testing.T, _ *miniredis.Miniredis, rdb *redis.Client) {
		_, _, err := reentrant.Acquire(t.Context(), rdb, key, "owner A", "A", ttl)
		require.NoError(t, err)
		var tokens []string
		rdb.AddHook(hook(func(cmd redis.Cmder, send func() error) error {
			if strings.Contains(cmd.String(), "-- acquire") {
				token := fmt.Sprint(cmd.Args()[4])
				assert.NotContains(t, tokens, token)
				tokens = append(tokens, token)
			}
			return send()
		}))

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		assert.Error(t, reentrant.Do(ctx, rdb, name, ttl, mustNotRun(t)))
		assert.Greater(t, len(tokens), 1)
	})
}

// The key may have expired by then. Reporting a busy lock would hide the outage.
func TestLateReplyIsAnError(t *testing.T) {
	simulate(t, func(t *testing.T, _ *miniredis.Miniredis, rdb *redis.Client) {
		intercept(t, rdb, "-- acquire", func(send func() error) error {
			defer time.Sleep(ttl)
			return send()
		})
		err := reentrant.Do(t.Context(), rdb, name, ttl, mustNotRun(t))
		assert.ErrorContains(t, err, "the lease ran out")
	})
}

func TestRenewSetsTheTTL(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		_, _, err := reentrant.Acquire(t.Context(), rdb, key, "owner A", "A", ttl)
		require.NoError(t, err)

		renewed, err := reentrant.Renew(t.Context(), rdb, key, "A", time.Minute)
		require.NoError(t, err)
		assert.True(t, renewed)
		assert.Equal(t, time.Minute, server.TTL(key))
	})
}

func TestRenewLeavesAnotherClientsLockAlone(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		_, _, err := reentrant.Acquire(t.Context(), rdb, key, "owner B", "B", ttl)
		require.NoError(t, err)

		renewed, err := reentrant.Renew(t.Context(), rdb, key, "A", time.Hour)
		require.NoError(t, err)
		assert.False(t, renewed)
		assert.Equal(t, ttl, server.TTL(key))
	})
}

func TestRefusedRenewalCancelsTheWork(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		err := reentrant.Do(t.Context(), rdb, name, ttl, func(ctx context.Context) error {
			server.Del(key)
			elapse(server, ttl/3)
			assert.Same(t, reentrant.ErrLost, context.Cause(ctx))
			return nil
		})
		assert.ErrorIs(t, err, reentrant.ErrLost)
	})
}

// A failure is often brief. Over TLS, go-redis finds each dead connection only by using it.
func TestFailedRenewalIsRetriedSoon(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		err := reentrant.Do(t.Context(), rdb, name, ttl, func(ctx context.Context) error {
			server.SetError("ERR out of order")
			elapse(server, ttl-2*time.Second)
			server.SetError("")
			elapse(server, 2*ttl)
			return ctx.Err()
		})
		assert.NoError(t, err)
	})
}

// Retries must not flood a Redis that is struggling, nor continue once it has recovered.
func TestRenewalRetriesArePaced(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		var renewals atomic.Int64
		intercept(t, rdb, "-- renew", func(send func() error) error {
			renewals.Add(1)
			return send()
		})
		err := reentrant.Do(t.Context(), rdb, name, ttl, func(context.Context) error {
			server.SetError("ERR out of order")
			elapse(server, 14*time.Second)
			assert.EqualValues(t, 5, renewals.Load(), "one a second, from 10 s to 14 s")
			server.SetError("")
			elapse(server, 11*time.Second)
			assert.EqualValues(t, 7, renewals.Load(), "one at 15 s, and one at 25 s")
			return nil
		})
		assert.NoError(t, err)
	})
}

func TestWorkIsCancelledBeforeTheKeyCanExpire(t *testing.T) {
	simulate(t, func(t *testing.T, _ *miniredis.Miniredis, rdb *redis.Client) {
		intercept(t, rdb, "-- acquire", func(send func() error) error {
			defer time.Sleep(200 * time.Millisecond) // The reply is slow.
			return send()
		})
		intercept(t, rdb, "-- renew", func(func() error) error {
			<-t.Context().Done() // Redis hangs.
			return io.EOF
		})
		start := time.Now()
		err := reentrant.Do(t.Context(), rdb, name, ttl, func(ctx context.Context) error {
			awaitLoss(ctx, t)
			assert.Equal(t, 29698*time.Millisecond, time.Since(start), "the TTL less 1% and 2 ms")
			assert.Same(t, reentrant.ErrLost, context.Cause(ctx), "callers may use ==")
			return nil
		})
		assert.ErrorIs(t, err, reentrant.ErrLost, "even though the release found the key")
	})
}

func TestDeadlineCountsFromWhenTheRenewalWasSent(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		intercept(t, rdb, "-- renew", func(send func() error) error {
			defer time.Sleep(200 * time.Millisecond) // The reply is slow.
			return send()
		})
		start := time.Now()
		err := reentrant.Do(t.Context(), rdb, name, ttl, func(ctx context.Context) error {
			elapse(server, ttl/2) // One renewal is sent, at 10 s.
			server.SetError("ERR out of order")
			awaitLoss(ctx, t)
			assert.Equal(t, 39698*time.Millisecond, time.Since(start))
			return nil
		})
		assert.ErrorIs(t, err, reentrant.ErrLost)
	})
}

// A goroutine that the work has left behind must be told to stop before the next holder can enter.
func TestWorkIsCancelledBeforeTheRelease(t *testing.T) {
	simulate(t, func(t *testing.T, _ *miniredis.Miniredis, rdb *redis.Client) {
		var workCtx context.Context
		intercept(t, rdb, "HDEL", func(send func() error) error {
			assert.ErrorIs(t, workCtx.Err(), context.Canceled)
			return send()
		})
		err := reentrant.Do(t.Context(), rdb, name, ttl, func(ctx context.Context) error {
			workCtx = ctx
			return nil
		})
		assert.NoError(t, err)
	})
}

func TestCancelledWorkKeepsTheLockUntilItReturns(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		ctx, cancel := context.WithCancel(t.Context())
		err := reentrant.Do(ctx, rdb, name, ttl, func(ctx context.Context) error {
			cancel()
			assert.ErrorIs(t, ctx.Err(), context.Canceled)
			elapse(server, 2*ttl) // The work is slow to stop.
			assert.True(t, server.Exists(key))
			return nil
		})
		assert.NoError(t, err)
		assert.False(t, server.Exists(key))
	})
}

func TestNestedHoldNeverShortensTheTTL(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		err := reentrant.Do(t.Context(), rdb, name, time.Hour, func(ctx context.Context) error {
			return reentrant.Do(ctx, rdb, name, ttl, func(context.Context) error {
				elapse(server, ttl) // The inner hold is renewed.
				assert.Equal(t, time.Hour-ttl, server.TTL(key))
				return nil
			})
		})
		assert.NoError(t, err)
	})
}

// The nested hold's deadline counts from its own TTL, so the key must last that long.
func TestNestedHoldRaisesAShorterTTL(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		err := reentrant.Do(t.Context(), rdb, name, ttl, func(ctx context.Context) error {
			return reentrant.Do(ctx, rdb, name, time.Hour, func(context.Context) error {
				assert.Equal(t, time.Hour, server.TTL(key))
				return nil
			})
		})
		assert.NoError(t, err)
	})
}

func TestOldHoldCannotReleaseItsOwnersNewLock(t *testing.T) {
	simulate(t, func(t *testing.T, server *miniredis.Miniredis, rdb *redis.Client) {
		_, _, err := reentrant.Acquire(t.Context(), rdb, key, "owner", "old", ttl)
		require.NoError(t, err)
		server.FastForward(ttl)
		_, _, err = reentrant.Acquire(t.Context(), rdb, key, "owner", "new", ttl)
		require.NoError(t, err)

		released, err := reentrant.Release(t.Context(), rdb, key, "old")
		require.NoError(t, err)
		assert.False(t, released)
		assert.True(t, server.Exists(key))
	})
}

func TestCallsThatShareOneLockCompeteForAnother(t *testing.T) {
	simulate(t, func(t *testing.T, _ *miniredis.Miniredis, rdb *redis.Client) {
		err := reentrant.Do(t.Context(), rdb, "a", ttl, func(holdsA context.Context) error {
			return reentrant.Do(holdsA, rdb, "b", ttl, func(context.Context) error {
				// A second goroutine under lock a, which does not hold lock b.
				ctx, cancel := context.WithTimeout(holdsA, time.Second)
				defer cancel()
				return reentrant.Do(ctx, rdb, "b", ttl, mustNotRun(t))
			})
		})
		assert.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

// simulate runs test in virtual time, with a client of a new in-process Redis.
func simulate(t *testing.T, test func(*testing.T, *miniredis.Miniredis, *redis.Client)) {
	server := miniredis.RunT(t) // Outside the bubble, or its listener would stop the clock.
	synctest.Test(t, func(t *testing.T) {
		// A wrong lock could poll forever. If a test needs more virtual time, raise this limit.
		limit := time.AfterFunc(10*time.Minute, func() {
			panic(t.Name() + " is still running at simulate's limit on virtual time")
		})
		defer limit.Stop()
		test(t, server, connect(t, server))
	})
}

func connect(t *testing.T, server *miniredis.Miniredis) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// elapse advances the server's clock and the clients' together, a second at a time.
func elapse(server *miniredis.Miniredis, d time.Duration) {
	for range d / time.Second {
		server.FastForward(time.Second)
		time.Sleep(time.Second)
		synctest.Wait() // for a renewal that is due
	}
}

// awaitLoss waits until the watchdog cancels ctx. A wrong Watch would otherwise hang the test.
func awaitLoss(ctx context.Context, t *testing.T) {
	t.Helper()
	select {
	case <-ctx.Done():
	case <-time.After(2 * ttl):
		// Not Fatal: the test must still release the lock, or the watchdog outlives it.
		t.Error("the context outlived the lease: Watch did not cancel it at the deadline")
	}
}

// mustNotRun returns work that fails the test.
func mustNotRun(t *testing.T) func(context.Context) error {
	return func(context.Context) error {
		t.Error("the work ran")
		return nil
	}
}

// failRetry lets the first command on the lock through, and runs fail in place of the next.
func failRetry(t *testing.T, rdb redis.UniversalClient, fail func() error) {
	var sent atomic.Bool
	intercept(t, rdb, key, func(send func() error) error {
		if sent.Swap(true) {
			return fail()
		}
		return send()
	})
}

// intercept runs fn in place of each of the client's commands that contain text. fn calls send to
// execute the command. The test fails if no such command comes: it would then prove nothing.
func intercept(t *testing.T, rdb redis.UniversalClient, text string,
	fn func(send func() error) error) {
	var fired atomic.Bool
	t.Cleanup(func() { assert.True(t, fired.Load(), "the client never sent %q", text) })
	rdb.AddHook(hook(func(cmd redis.Cmder, send func() error) error {
		if !strings.Contains(fmt.Sprint(cmd.Args()), text) {
			return send()
		}
		fired.Store(true)
		return fn(send)
	}))
}

// hook is a redis.Hook that wraps each command.
type hook func(cmd redis.Cmder, send func() error) error

func (h hook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		return h(cmd, func() error { return next(ctx, cmd) })
	}
}

func (hook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (hook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
