// These tests need only miniredis, an in-process Redis, so the same techniques work for any lock.
// Its keys expire only when a test calls FastForward. Package synctest gives the client a virtual
// clock, and a go-redis hook injects a fault at an exact command (see intercept).

package failover_test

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

	failover "example.com/redislock/07-failover-demo"
)

const (
	name = "order:1"
	key  = "lock:order:1"
	ttl  = 30 * time.Second

	counterKey = "fence:{" + key + "}"
)

func TestAcquireExcludesOthersUntilRelease(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		_, acquired, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)
		assert.True(t, acquired)

		_, acquired, err = failover.Acquire(t.Context(), nodes, key, "B", ttl)
		require.NoError(t, err, "a busy lock is not an error")
		assert.False(t, acquired)

		released, err := failover.Release(t.Context(), nodes, key, "B")
		require.NoError(t, err)
		assert.False(t, released, "only the holder can release")

		released, err = failover.Release(t.Context(), nodes, key, "A")
		require.NoError(t, err)
		assert.True(t, released)
		assert.Zero(t, countKeys(servers))
	})
}

// After a lost reply, go-redis sends the same command again.
func TestAcquireIsIdempotent(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		for range 2 {
			grant, acquired, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
			require.NoError(t, err)
			assert.True(t, acquired)
			assert.EqualValues(t, 1, grant.Fence)
		}
		for _, server := range servers {
			assert.Equal(t, ttl, server.TTL(key))
		}

		_, err := failover.Release(t.Context(), nodes, key, "A")
		require.NoError(t, err)
		assert.Zero(t, countKeys(servers), "one release is enough")
	})
}

func TestShortTTLIsRejected(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		for _, short := range []time.Duration{-time.Second, 0, 30, 9 * time.Millisecond} {
			err := failover.Do(t.Context(), nodes, name, short, mustNotRun(t))
			assert.ErrorContains(t, err, "too short")
		}

		_, _, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)
		_, err = failover.Renew(t.Context(), nodes, key, "A", 0)
		assert.ErrorContains(t, err, "too short")
		leaseCtx := failover.Watch(t.Context(), nodes, key, "A", time.Now().Add(ttl), 0)
		assert.ErrorContains(t, context.Cause(leaseCtx), "too short")
		assert.Equal(t, 3, countKeys(servers))
	})
}

func TestDoWaitsForTheHolder(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		_, _, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)
		start := time.Now()
		time.AfterFunc(time.Minute, func() {
			for _, server := range servers {
				server.Del(key)
			}
		})

		err = failover.Do(t.Context(), nodes, name, ttl, func(context.Context, int64) error {
			assert.WithinRange(t, time.Now(), start.Add(time.Minute), start.Add(61*time.Second))
			assert.Equal(t, 3, countKeys(servers))
			return assert.AnError
		})
		assert.ErrorIs(t, err, assert.AnError, "the work's error")
		assert.Zero(t, countKeys(servers))
	})
}

func TestDoStopsWaitingAtContextDeadline(t *testing.T) {
	simulate(t, func(t *testing.T, _ []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		_, _, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err = failover.Do(ctx, nodes, name, ttl, mustNotRun(t))
		assert.ErrorIs(t, err, context.DeadlineExceeded)
		assert.ErrorIs(t, err, failover.ErrBusy)
	})
}

// The nodes replied "busy", and nothing has failed since: the wait merely ended during a retry.
func TestDeadlineDuringARetryIsABusyLock(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		for _, server := range servers {
			require.NoError(t, server.Set(key, "A"))
		}
		ctx := silentDeadline{t.Context(), time.Now().Add(time.Second)}
		err := failover.Do(ctx, nodes, name, ttl, mustNotRun(t))
		assert.ErrorIs(t, err, failover.ErrBusy)
		assert.ErrorIs(t, err, context.DeadlineExceeded)
	})
}

// silentDeadline is a context whose deadline only the next attempt notices, as when the deadline
// comes just after the delay between two attempts.
type silentDeadline struct {
	context.Context
	deadline time.Time
}

func (c silentDeadline) Err() error {
	if time.Now().Before(c.deadline) {
		return nil
	}
	return context.DeadlineExceeded
}

func TestOutageDuringARetryIsNotABusyLock(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		for i, server := range servers {
			require.NoError(t, server.Set(key, "A"))
			var sent atomic.Bool
			intercept(t, nodes[i], "-- acquire", func(send func() error) error {
				if !sent.Swap(true) {
					return send()
				}
				time.Sleep(time.Millisecond) // All nodes have been sent the retry.
				cancel()
				return io.EOF
			})
		}
		err := failover.Do(ctx, nodes, name, ttl, mustNotRun(t))
		assert.ErrorContains(t, err, "EOF")
		assert.NotErrorIs(t, err, failover.ErrBusy)
	})
}

func TestDoReleasesAfterPanic(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		assert.PanicsWithValue(t, "boom", func() {
			_ = failover.Do(t.Context(), nodes, name, ttl, func(context.Context, int64) error {
				panic("boom")
			})
		})
		assert.Zero(t, countKeys(servers))
	})
}

func TestDoReportsAFailedRelease(t *testing.T) {
	simulate(t, func(t *testing.T, _ []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		for _, rdb := range nodes {
			intercept(t, rdb, "-- release", func(func() error) error { return io.EOF })
		}
		err := failover.Do(t.Context(), nodes, name, ttl, func(context.Context, int64) error {
			return nil
		})
		assert.ErrorContains(t, err, "EOF")
		assert.ErrorIs(t, err, failover.ErrLost, "nothing confirms that the lock was still held")
	})
}

func TestDoReportsAnExpiredKey(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		err := failover.Do(t.Context(), nodes, name, ttl, func(context.Context, int64) error {
			for _, server := range servers[1:] { // One vote is not enough.
				server.FastForward(ttl)
			}
			return nil
		})
		assert.ErrorIs(t, err, failover.ErrLost)
		assert.EqualError(t, err, fmt.Sprintf("lock lost: %q", key))
	})
}

// With a reused token, an attempt could find an earlier attempt's key, and assume a full TTL.
func TestDoUsesANewTokenForEachAttempt(t *testing.T) {
	simulate(t, func(t *testing.T, _ []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		_, _, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)
		var tokens []string
		nodes[0].AddHook(hook(func(cmd redis.Cmder, send func() error) error {
			if strings.Contains(cmd.String(), "-- acquire") {
				token := fmt.Sprint(cmd.Args()[5])
				assert.NotContains(t, tokens, token)
				tokens = append(tokens, token)
			}
			return send()
		}))

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		assert.Error(t, failover.Do(ctx, nodes, name, ttl, mustNotRun(t)))
		assert.Greater(t, len(tokens), 1)
	})
}

// The key may have expired by then. Reporting a busy lock would hide the outage.
func TestLateReplyIsAnError(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		const shortTTL = 100 * time.Millisecond
		intercept(t, nodes[0], "-- acquire", func(send func() error) error {
			defer time.Sleep(shortTTL)
			return send()
		})
		err := failover.Do(t.Context(), nodes, name, shortTTL, mustNotRun(t))
		assert.Zero(t, countKeys(servers))
		assert.ErrorContains(t, err, "the lease ran out")
	})
}

func TestRenewSetsTheTTL(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		_, _, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)

		renewed, err := failover.Renew(t.Context(), nodes, key, "A", time.Minute)
		require.NoError(t, err)
		assert.True(t, renewed)
		for _, server := range servers {
			assert.Equal(t, time.Minute, server.TTL(key))
		}
	})
}

func TestRenewLeavesAnotherClientsLockAlone(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		_, _, err := failover.Acquire(t.Context(), nodes, key, "B", ttl)
		require.NoError(t, err)

		renewed, err := failover.Renew(t.Context(), nodes, key, "A", time.Hour)
		require.NoError(t, err)
		assert.False(t, renewed)
		for _, server := range servers {
			assert.Equal(t, ttl, server.TTL(key))
		}
	})
}

func TestRefusedRenewalCancelsTheWork(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		err := failover.Do(t.Context(), nodes, name, ttl, func(ctx context.Context, _ int64) error {
			for _, server := range servers[1:] { // One vote is not enough.
				server.Del(key)
			}
			elapse(servers, ttl/3)
			assert.Same(t, failover.ErrLost, context.Cause(ctx), "a majority refused the renewal")
			return nil
		})
		assert.ErrorIs(t, err, failover.ErrLost)
	})
}

// A failure is often brief. Over TLS, go-redis finds each dead connection only by using it.
func TestFailedRenewalIsRetriedSoon(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		err := failover.Do(t.Context(), nodes, name, ttl, func(ctx context.Context, _ int64) error {
			for _, server := range servers {
				server.SetError("ERR out of order")
			}
			elapse(servers, ttl-2*time.Second)
			for _, server := range servers {
				server.SetError("")
			}
			elapse(servers, 2*ttl)
			return ctx.Err()
		})
		assert.NoError(t, err)
	})
}

// Retries must not flood a Redis that is struggling, nor continue once it has recovered.
func TestRenewalRetriesArePaced(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		var renewals atomic.Int64
		intercept(t, nodes[0], "-- renew", func(send func() error) error {
			renewals.Add(1)
			return send()
		})
		err := failover.Do(t.Context(), nodes, name, ttl, func(context.Context, int64) error {
			for _, server := range servers {
				server.SetError("ERR out of order")
			}
			elapse(servers, 14*time.Second)
			assert.EqualValues(t, 5, renewals.Load(), "one a second, from 10 s to 14 s")
			for _, server := range servers {
				server.SetError("")
			}
			elapse(servers, 11*time.Second)
			assert.EqualValues(t, 7, renewals.Load(), "one at 15 s, and one at 25 s")
			return nil
		})
		assert.NoError(t, err)
	})
}

func TestWorkIsCancelledBeforeTheKeyCanExpire(t *testing.T) {
	simulate(t, func(t *testing.T, _ []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		for _, rdb := range nodes {
			intercept(t, rdb, "-- acquire", func(send func() error) error {
				defer time.Sleep(200 * time.Millisecond) // The reply is slow.
				return send()
			})
			intercept(t, rdb, "-- renew", func(func() error) error {
				<-t.Context().Done() // Redis hangs.
				return io.EOF
			})
		}
		start := time.Now()
		err := failover.Do(t.Context(), nodes, name, ttl, func(ctx context.Context, _ int64) error {
			awaitLoss(ctx, t)
			assert.Equal(t, 29698*time.Millisecond, time.Since(start), "the TTL less 1% and 2 ms")
			assert.Same(t, failover.ErrLost, context.Cause(ctx), "callers may use ==")
			return nil
		})
		assert.ErrorIs(t, err, failover.ErrLost, "even though the release found the key")
	})
}

func TestDeadlineCountsFromWhenTheRenewalWasSent(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		for _, rdb := range nodes {
			intercept(t, rdb, "-- renew", func(send func() error) error {
				defer time.Sleep(200 * time.Millisecond) // The reply is slow.
				return send()
			})
		}
		start := time.Now()
		err := failover.Do(t.Context(), nodes, name, ttl, func(ctx context.Context, _ int64) error {
			elapse(servers, ttl/2) // One renewal is sent, at 10 s.
			for _, server := range servers {
				server.SetError("ERR out of order")
			}
			awaitLoss(ctx, t)
			assert.Equal(t, 39698*time.Millisecond, time.Since(start))
			return nil
		})
		assert.ErrorIs(t, err, failover.ErrLost)
	})
}

// A goroutine that the work has left behind must be told to stop before the next holder can enter.
func TestWorkIsCancelledBeforeTheRelease(t *testing.T) {
	simulate(t, func(t *testing.T, _ []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		var workCtx context.Context
		work := func(ctx context.Context, _ int64) error {
			workCtx = ctx
			return nil
		}
		for _, rdb := range nodes {
			intercept(t, rdb, "-- release", func(send func() error) error {
				assert.ErrorIs(t, workCtx.Err(), context.Canceled)
				return send()
			})
		}
		for range 20 { // A cancellation that merely races with the release would sometimes win.
			require.NoError(t, failover.Do(t.Context(), nodes, name, ttl, work))
		}
	})
}

func TestCancelledWorkKeepsTheLockUntilItReturns(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		ctx, cancel := context.WithCancel(t.Context())
		err := failover.Do(ctx, nodes, name, ttl, func(ctx context.Context, _ int64) error {
			cancel()
			assert.ErrorIs(t, ctx.Err(), context.Canceled)
			elapse(servers, 2*ttl) // The work is slow to stop.
			assert.Equal(t, 3, countKeys(servers))
			return nil
		})
		assert.NoError(t, err)
		assert.Zero(t, countKeys(servers))
	})
}

func TestEmptyListOfNodesIsRejected(t *testing.T) {
	simulate(t, func(t *testing.T, _ []*miniredis.Miniredis, _ []redis.UniversalClient) {
		err := failover.Do(t.Context(), nil, name, ttl, mustNotRun(t))
		assert.ErrorContains(t, err, "list of Redis nodes is empty")
	})
}

func TestCancelledContextAcquiresNothing(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		err := failover.Do(ctx, nodes, name, ttl, mustNotRun(t))
		assert.ErrorIs(t, err, context.Canceled)
		assert.NotErrorIs(t, err, failover.ErrBusy, "no node has replied")
		assert.Zero(t, countKeys(servers))
	})
}

func TestMinorityIsReleasedAgain(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		require.NoError(t, servers[0].Set(key, "B"))
		require.NoError(t, servers[1].Set(key, "B"))

		_, acquired, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)
		assert.False(t, acquired)
		assert.False(t, servers[2].Exists(key))
	})
}

// The release must follow the slow node's reply, or it could overtake the acquire.
func TestMinorityIsReleasedAfterCancellation(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		require.NoError(t, servers[0].Set(key, "B"))
		require.NoError(t, servers[1].Set(key, "B"))
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		const delay = 100 * time.Millisecond
		intercept(t, nodes[2], "-- acquire", func(send func() error) error {
			cancel()
			time.Sleep(delay)
			return send()
		})

		start := time.Now()
		_, acquired, err := failover.Acquire(ctx, nodes, key, "A", ttl)
		assert.NoError(t, err)
		assert.False(t, acquired)
		assert.Equal(t, delay, time.Since(start), "Acquire waits for the slow node")
		time.Sleep(2 * delay) // for any command that is still in flight
		assert.False(t, servers[2].Exists(key))
	})
}

func TestMajorityDownIsAnOutageAndNotABusyLock(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		servers[0].SetError("ERR out of order")
		intercept(t, nodes[1], "eval", func(func() error) error {
			<-t.Context().Done() // The node hangs.
			return io.EOF
		})
		err := failover.Do(t.Context(), nodes, name, ttl, mustNotRun(t))
		assert.ErrorContains(t, err, "2 of 3 nodes failed")
		assert.NotErrorIs(t, err, failover.ErrBusy)
		assert.NotErrorIs(t, err, context.DeadlineExceeded, "the caller's wait has not timed out")
		assert.Zero(t, countKeys(servers))
	})
}

// With its default options, go-redis ignores the context while it waits for a reply.
func TestHungNodeDelaysButDoesNotBlock(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		intercept(t, nodes[0], "eval", func(func() error) error {
			<-t.Context().Done()
			return io.EOF
		})
		start := time.Now()
		err := failover.Do(t.Context(), nodes, name, ttl, func(ctx context.Context, _ int64) error {
			assert.Equal(t, 500*time.Millisecond, time.Since(start), "twice lock.go's nodeTimeout")
			elapse(servers, 2*ttl)
			return ctx.Err()
		})
		assert.NoError(t, err)
	})
}

// A majority gets quorumTimeout to reply, and not only nodeTimeout.
func TestSlowMajorityIsNotAnOutage(t *testing.T) {
	simulate(t, func(t *testing.T, _ []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		for _, rdb := range nodes {
			intercept(t, rdb, "eval", func(send func() error) error {
				defer time.Sleep(600 * time.Millisecond)
				return send()
			})
		}
		lease, err := failover.TryLock(t.Context(), nodes, name, ttl)
		if assert.NoError(t, err) {
			assert.NoError(t, lease.Unlock(t.Context()))
		}
		time.Sleep(time.Second) // for any reply that is still in flight
	})
}

// A node that fails may still have the key, so it must not count as a refusal. The first node is
// down during the acquire, and the second during the renewal at 10 s.
func TestRollingRestartKeepsTheLock(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		servers[0].SetError("ERR out of order")
		lease, err := failover.TryLock(t.Context(), nodes, name, ttl)
		require.NoError(t, err)
		for _, server := range servers {
			server.SetError("ERR out of order")
			elapse(servers, 5*time.Second)
			server.SetError("")
			elapse(servers, 3*time.Second)
		}
		elapse(servers, 2*ttl)

		assert.NoError(t, context.Cause(lease.Context()))
		assert.Equal(t, 2, countKeys(servers), "the lock had no vote to spare")
		assert.NoError(t, lease.Unlock(t.Context()))
	})
}

// All nodes stall during the renewal at 10 s. The last to resume is too late to vote, and it is one
// of the two that have the key.
func TestBriefStallKeepsABareMajority(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		resume := time.Now().Add(10500 * time.Millisecond)
		for i, at := range []time.Time{resume, resume, resume.Add(300 * time.Millisecond)} {
			intercept(t, nodes[i], "-- renew", func(send func() error) error {
				time.Sleep(time.Until(at))
				return send()
			})
		}
		lease, err := failover.TryLock(t.Context(), nodes, name, ttl)
		require.NoError(t, err)
		servers[0].Del(key)
		elapse(servers, 2*ttl)

		assert.NoError(t, context.Cause(lease.Context()))
		assert.NoError(t, lease.Unlock(t.Context()))
	})
}

// At every renewal, one node refuses, one fails and one votes.
func TestUndecidedRenewalKeepsTheOldDeadline(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		lease, err := failover.TryLock(t.Context(), nodes, name, ttl)
		require.NoError(t, err)
		servers[0].Del(key)
		servers[1].SetError("ERR out of order")

		elapse(servers, ttl-time.Second)
		assert.NoError(t, context.Cause(lease.Context()), "before the deadline")
		time.Sleep(700 * time.Millisecond)
		assert.Same(t, failover.ErrLost, context.Cause(lease.Context()), "after the deadline")
		assert.ErrorIs(t, lease.Unlock(t.Context()), failover.ErrLost)
	})
}

// The second holder cannot reach the node that had counted to 5, so it relies on the settle round.
func TestFenceIncreasesWhicheverNodeIsDown(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		require.NoError(t, servers[0].Set(counterKey, "5"))
		var fences []int64
		for _, down := range []int{2, 0, 1} {
			servers[down].SetError("ERR out of order")
			err := failover.Do(t.Context(), nodes, name, ttl, func(_ context.Context, f int64) error {
				fences = append(fences, f)
				return nil
			})
			require.NoError(t, err)
			servers[down].SetError("")
			elapse(servers, 2*ttl) // The counters must outlive the lock.
		}
		assert.Equal(t, []int64{6, 7, 8}, fences)
	})
}

// The virtual clock does not move between A and B, so only the counter can order them.
func TestFenceIsTheHigherOfClockAndCounter(t *testing.T) {
	server := miniredis.RunT(t)
	synctest.Test(t, func(t *testing.T) {
		startIn2030()
		nodes := []redis.UniversalClient{connect(t, server)}
		clock := time.Since(time.Date(2025, time.January, 1, 0, 0, 0, 0, time.UTC)).Microseconds()
		assert.Equal(t, clock, acquireFence(t, nodes, "A"))
		server.Del(key)
		assert.Equal(t, clock+1, acquireFence(t, nodes, "B"))
	})
}

// An operator deletes an old counter, just before go-redis resends the acquire.
func TestResentAcquireSurvivesADeletedCounter(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		intercept(t, nodes[0], "-- acquire", func(send func() error) error {
			assert.NoError(t, send())
			assert.True(t, servers[0].Del(counterKey))
			return send()
		})
		assert.EqualValues(t, 1, acquireFence(t, nodes[:1], "A"))
	})
}

// A node that has lost the key could otherwise accept one fencing token from two clients.
func TestSettleNeedsTheKey(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		for i, node := range nodes {
			intercept(t, node, "-- settle", func(send func() error) error {
				servers[i].Del(key)
				return send()
			})
		}
		_, acquired, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)
		assert.False(t, acquired)
		assert.Zero(t, countKeys(servers))
	})
}

func TestSettleNeverLowersACounter(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		for i, node := range nodes {
			intercept(t, node, "-- settle", func(send func() error) error {
				assert.NoError(t, servers[i].Set(counterKey, "9"))
				return send()
			})
		}
		_, acquired, err := failover.Acquire(t.Context(), nodes, key, "A", ttl)
		require.NoError(t, err)
		assert.False(t, acquired)
		assert.Zero(t, countKeys(servers))
		for _, server := range servers {
			server.CheckGet(t, counterKey, "9")
		}
	})
}

// An operator restores a lost counter too generously. Lua's numbers would round it.
func TestCounterThatIsTooLargeIsAnError(t *testing.T) {
	simulate(t, func(t *testing.T, servers []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		const highest = int64(1<<53 - 1)
		require.NoError(t, servers[0].Set(counterKey, fmt.Sprint(highest-1)))
		err := failover.Do(t.Context(), nodes, name, ttl, func(_ context.Context, f int64) error {
			assert.Equal(t, highest, f)
			return nil
		})
		require.NoError(t, err)

		require.NoError(t, servers[1].Set(counterKey, "1"))
		err = failover.Do(t.Context(), nodes, name, ttl, mustNotRun(t))
		assert.ErrorContains(t, err, "too large")
		assert.Zero(t, countKeys(servers))
		servers[1].CheckGet(t, counterKey, "2") // The settle round has not spread the counter.
	})
}

// The counter would not be in the lock's cluster slot, nor be the one that the production lock uses.
func TestNameWithABraceIsRejected(t *testing.T) {
	simulate(t, func(t *testing.T, _ []*miniredis.Miniredis, nodes []redis.UniversalClient) {
		err := failover.Do(t.Context(), nodes, "{order}:1", ttl, mustNotRun(t))
		assert.ErrorContains(t, err, "closing brace")
	})
}

func TestStorageRejectsTokensBelowTheHighestSeen(t *testing.T) {
	storage := connect(t, miniredis.RunT(t))
	write := func(value string, fence int64) bool {
		accepted, err := failover.Write(t.Context(), storage, name, value, fence)
		require.NoError(t, err)
		return accepted
	}
	read := func(fence int64) string {
		value, err := failover.Read(t.Context(), storage, name, fence)
		require.NoError(t, err)
		return value
	}

	assert.False(t, write("unlocked", 0), "the fence of a failed Acquire")
	assert.Empty(t, read(9))
	assert.True(t, write("first", 9))
	assert.True(t, write("second", 9), "a holder can write twice")
	assert.Equal(t, "second", read(10))
	assert.Equal(t, "second", read(9), "a stale read must not lower the highest token")
	assert.False(t, write("stale", 9), "a later holder has read")
	assert.True(t, write("third", 11))
	assert.False(t, write("stale", 10), "a later holder has written")
	assert.Equal(t, "third", read(11))
}

// A holder can pause for any length of time before it writes.
func TestStorageNeverForgetsAFence(t *testing.T) {
	const century = 100 * 365 * 24 * time.Hour
	server := miniredis.RunT(t)
	storage := connect(t, server)
	_, err := failover.Write(t.Context(), storage, name, "current", 9)
	require.NoError(t, err)

	server.FastForward(century)
	accepted, err := failover.Write(t.Context(), storage, name, "stale", 8)
	require.NoError(t, err)
	assert.False(t, accepted)
}

// go-redis has resent the first write, and the network delivers the original after the second.
func TestDelayedDuplicateDoesNotUndoTheNextWrite(t *testing.T) {
	storage := connect(t, miniredis.RunT(t))
	var sent [][]any
	storage.AddHook(hook(func(cmd redis.Cmder, send func() error) error {
		if cmd.Name() == "eval" {
			sent = append(sent, cmd.Args())
		}
		return send()
	}))
	for i := range 11 { // As strings, some of their sequence numbers are in the wrong order.
		accepted, err := failover.Write(t.Context(), storage, name, fmt.Sprint("write ", i), 7)
		require.NoError(t, err)
		require.True(t, accepted)
	}

	for _, duplicate := range sent {
		accepted, err := storage.Do(t.Context(), duplicate...).Bool()
		require.NoError(t, err)
		assert.True(t, accepted, "a resend must not look like a stale write")
		value, err := failover.Read(t.Context(), storage, name, 7)
		require.NoError(t, err)
		require.Equal(t, "write 10", value)
	}
}

// Two holders share a process. The later holder's write starts first and arrives last.
func TestLaterHolderWinsWhicheverWriteStartsFirst(t *testing.T) {
	server := miniredis.RunT(t)
	storage, slowStorage := connect(t, server), connect(t, server)
	intercept(t, slowStorage, "-- write", func(send func() error) error {
		_, err := failover.Write(t.Context(), storage, name, "earlier", 7)
		require.NoError(t, err)
		return send()
	})
	_, err := failover.Write(t.Context(), slowStorage, name, "later", 8)
	require.NoError(t, err)

	value, err := failover.Read(t.Context(), storage, name, 8)
	require.NoError(t, err)
	assert.Equal(t, "later", value)
}

// simulate runs test in virtual time, with clients of three new in-process Redis servers. The
// clock starts in 2000, when fenceFloor is negative, so the fences are 1, 2, 3.
func simulate(t *testing.T,
	test func(*testing.T, []*miniredis.Miniredis, []redis.UniversalClient)) {
	// Outside the bubble, or their listeners would stop the clock.
	servers := []*miniredis.Miniredis{miniredis.RunT(t), miniredis.RunT(t), miniredis.RunT(t)}
	synctest.Test(t, func(t *testing.T) {
		// A wrong lock could poll forever. If a test needs more virtual time, raise this limit.
		limit := time.AfterFunc(10*time.Minute, func() {
			panic(t.Name() + " is still running at simulate's limit on virtual time")
		})
		defer limit.Stop()
		var nodes []redis.UniversalClient
		for _, server := range servers {
			nodes = append(nodes, connect(t, server))
		}
		test(t, servers, nodes)
	})
}

// startIn2030 advances the virtual clock to a date at which fences have their real size. Call it
// before connect, or the client's background timers fire for 30 years.
func startIn2030() {
	time.Sleep(time.Until(time.Date(2030, time.January, 1, 0, 0, 0, 0, time.UTC)))
}

// acquireFence acquires the lock, which must be free, and returns the fence.
func acquireFence(t *testing.T, nodes []redis.UniversalClient, token string) int64 {
	grant, acquired, err := failover.Acquire(t.Context(), nodes, key, token, ttl)
	require.NoError(t, err)
	require.True(t, acquired)
	return grant.Fence
}

func connect(t *testing.T, server *miniredis.Miniredis) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: server.Addr()})
	t.Cleanup(func() { _ = rdb.Close() })
	return rdb
}

// elapse advances the servers' clocks and the clients' together, a second at a time.
func elapse(servers []*miniredis.Miniredis, d time.Duration) {
	for range d / time.Second {
		for _, server := range servers {
			server.FastForward(time.Second)
		}
		time.Sleep(time.Second)
		synctest.Wait() // for a renewal that is due
	}
}

// countKeys returns the number of servers that have the lock's key.
func countKeys(servers []*miniredis.Miniredis) int {
	count := 0
	for _, server := range servers {
		if server.Exists(key) {
			count++
		}
	}
	return count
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
func mustNotRun(t *testing.T) func(context.Context, int64) error {
	return func(context.Context, int64) error {
		t.Error("the work ran")
		return nil
	}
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
