package redlock_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// Slow replies do not postpone the deadline.
// Covers Q1 in docs/faults.md.
func TestValidityCountsFromTheFirstRequest(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A", redlock.WithRequestTimeout(2*time.Second))
		for _, n := range f.nodes {
			n.Hang()
		}
		var lock *redlock.Lock
		poll := startCall(func() (err error) {
			lock, err = client.TryLock(ctx, "order:1", ttl)
			return err
		})
		f.AdvanceTo(time.Second)
		for _, n := range f.nodes {
			n.Resume()
		}
		done, err := poll()
		require.True(f, done)
		require.NoError(f, err)
		require.Equal(f, deadlineFor(0, ttl), f.deadline(lock))
		for _, n := range f.nodes {
			require.Greater(f, f.Now()+n.TTL(redisKey), f.deadline(lock))
		}
		require.NoError(f, lock.Unlock(ctx))
	})
}

// Time spent waiting in earlier attempts does not shorten the lease.
// Covers Q1 in docs/faults.md.
func TestValidityCountsFromTheLastAttempt(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client, other := f.newClient("A"), f.newClient("B")
		lock := f.mustAcquire(other)
		var waiterLock *redlock.Lock
		poll := startCall(func() (err error) {
			waiterLock, err = client.Lock(ctx, "order:1", ttl)
			return err
		})
		f.AdvanceTo(20 * time.Second)
		require.NoError(f, lock.Unlock(ctx))
		f.AdvanceTo(21 * time.Second)
		done, err := poll()
		require.True(f, done)
		require.NoError(f, err)
		require.Greater(f, f.deadline(waiterLock), deadlineFor(20*time.Second, ttl))
		require.Less(f, f.deadline(waiterLock), deadlineFor(21*time.Second, ttl))
		require.NoError(f, waiterLock.Unlock(ctx))
	})
}

// The new deadline counts from the send time, and applies once a quorum has replied.
// Covers Q1 in docs/faults.md.
func TestExtendCountsFromItsFirstRequest(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A", redlock.WithRequestTimeout(2*time.Second))
		lock := f.mustAcquire(client)
		f.AdvanceTo(5 * time.Second)
		for _, n := range f.nodes {
			n.Hang()
		}
		poll := startCall(func() error { return lock.Extend(ctx, 2*ttl) })
		done, _ := poll()
		require.False(f, done)
		require.Equal(f, deadlineFor(0, ttl), f.deadline(lock), "no node has replied yet")
		f.AdvanceTo(6 * time.Second)
		f.nodes[0].Resume()
		done, _ = poll()
		require.False(f, done)
		require.Equal(f, deadlineFor(0, ttl), f.deadline(lock), "one node is not a quorum")
		f.nodes[1].Resume()
		done, err := poll()
		require.True(f, done)
		require.NoError(f, err)
		require.Equal(f, deadlineFor(5*time.Second, 2*ttl), f.deadline(lock))
		f.nodes[2].Resume()
	})
}

// A delayed Extend with a shorter TTL may overwrite a later, longer one.
func TestInFlightShorterTTLCapsDeadline(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		lock := f.mustAcquire(client)
		f.AdvanceTo(time.Second)
		late := client.links[0].DeliverLate(resp.Extends)
		client.links[1].DeliverLate(resp.Extends)
		require.Error(f, lock.Extend(ctx, 20*time.Second))
		f.AdvanceTo(9 * time.Second) // go-redis has timed out
		require.NoError(f, lock.Extend(ctx, ttl))
		require.Equal(f, deadlineFor(9*time.Second, 20*time.Second), f.deadline(lock))
		late.Deliver()
		require.Greater(f, f.Now()+f.nodes[0].TTL(redisKey), f.deadline(lock))
	})
}

func TestContextIsCancelledBeforeKeysExpire(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		lock := f.mustAcquire(f.newClient("A"))
		f.AdvanceTo(12 * time.Second)
		f.nodes[0].Hang()
		f.nodes[2].Hang()
		<-lock.Context().Done()
		require.ErrorIs(f, context.Cause(lock.Context()), redlock.ErrLockLost)
		require.Equal(f, deadlineFor(10*time.Second, ttl), f.Now().Truncate(time.Millisecond))
		require.NotEmpty(f, f.nodes[0].Value(redisKey))
		require.NotEmpty(f, f.nodes[2].Value(redisKey))
	})
}

// Two failed calls to Extend lengthen the lease on two nodes. The next renewal shortens it again
// and gets no reply, so the deadline moves while the watchdog is blocked.
func TestDeadlineIsEnforcedDuringBlockedRenewal(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A", redlock.WithRequestTimeout(50*time.Millisecond))
		const none = -1
		var responsive atomic.Int32 // the index of the only node that confirms in time
		for i, link := range client.links {
			isLate := func(args []string) bool {
				return resp.Extends(args) && responsive.Load() != int32(i)
			}
			link.Redis().AddHook(sim.DelayReplies(isLate, 4*time.Second))
		}
		lock, err := client.TryLock(ctx, "order:1", time.Second)
		require.NoError(f, err)
		for i := range int32(2) {
			responsive.Store(i)
			require.Error(f, lock.Extend(ctx, 12*time.Second))
		}
		responsive.Store(none)

		<-lock.Context().Done()
		for _, node := range f.nodes {
			assert.Equal(f, lock.Token(), node.Value(redisKey), "the key expired first")
		}
		f.AdvanceTo(time.Minute)
	})
}

func TestLateRenewalDoesNotReviveLease(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		lock := f.mustAcquire(f.newClient("A"))
		f.AdvanceTo(5 * time.Second)
		for _, n := range f.nodes {
			n.Hang()
		}
		f.AdvanceTo(deadlineFor(0, ttl) + 10*time.Millisecond) // the keys are still there
		require.ErrorIs(f, context.Cause(lock.Context()), redlock.ErrLockLost)
		for _, n := range f.nodes {
			n.Resume()
		}
		quiesce()
		require.Greater(f, f.nodes[0].TTL(redisKey), time.Second, "no renewal was in flight")
		require.LessOrEqual(f, f.deadline(lock), deadlineFor(0, ttl))
	})
}
