package redlock_test

import (
	"context"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// A grant that arrives after Unlock has returned is still released.
// Covers Q4 in docs/faults.md.
func TestLateGrantIsReleasedAfterUnlock(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		f.nodes[2].Hang()
		lock := f.mustAcquire(client)
		require.NoError(f, lock.Unlock(ctx))
		f.AdvanceTo(time.Second)
		f.nodes[2].Resume() // and executes the SET
		f.AdvanceTo(2 * time.Second)
		f.requireNoKeys()
	})
}

// A hung node grants the lock after the attempt has already failed.
// Covers Q4 in docs/faults.md.
func TestLateGrantIsRolledBack(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		f.AdvanceTo(time.Second)
		f.nodes[0].Set(redisKey, otherToken, ttl)
		f.nodes[1].Set(redisKey, otherToken, ttl)
		f.nodes[2].Hang()
		_, err := f.newClient("A").TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, redlock.ErrNotAcquired)
		require.Less(f, f.Now()-time.Second, instant)
		f.AdvanceTo(2 * time.Second)
		f.nodes[2].Resume()
		f.AdvanceTo(3 * time.Second)
		require.Empty(f, f.nodes[2].Value(redisKey))
		require.Equal(f, otherToken, f.nodes[0].Value(redisKey))
		require.Equal(f, otherToken, f.nodes[1].Value(redisKey))
	})
}

// The rollback waits for a request only as long as go-redis does. A later grant has to expire.
// Covers Q4 in docs/faults.md.
func TestGrantAfterRollbackBlocksForOneTTL(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		f.nodes[0].Set(redisKey, otherToken, time.Hour)
		f.nodes[1].Set(redisKey, otherToken, time.Hour)
		late := client.links[2].DeliverLate(resp.Acquires)
		_, err := client.TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, redlock.ErrNotAcquired)
		f.AdvanceTo(20 * time.Second)
		late.Deliver()
		f.AdvanceTo(21 * time.Second)
		require.NotEmpty(f, f.nodes[2].Value(redisKey))
		f.AdvanceTo(51 * time.Second)
		require.Empty(f, f.nodes[2].Value(redisKey))
	})
}

// The caller's deadline stops the attempt, but not its rollback.
// Covers Q4 in docs/faults.md.
func TestRollbackOutlivesCallerDeadline(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		f.nodes[0].Hang()
		f.nodes[1].Hang()
		short, cancel := context.WithTimeout(ctx, 20*time.Millisecond)
		defer cancel()
		_, err := client.TryLock(short, "order:1", ttl)
		require.ErrorIs(f, err, context.DeadlineExceeded)
		require.Less(f, f.Now()-20*time.Millisecond, instant)
		f.AdvanceTo(time.Second)
		require.Empty(f, f.nodes[2].Value(redisKey))
		f.nodes[0].Resume()
		f.nodes[1].Resume()
		f.AdvanceTo(2 * time.Second)
		f.requireNoKeys()
	})
}

// The keys of a failed attempt must not block the same client's next one.
// Covers Q5 in docs/faults.md.
func TestRollbackFinishesBeforeNextAttempt(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		f.nodes[1].FailCommands(loadingError)
		f.nodes[2].FailCommands(loadingError)
		late := client.links[0].DeliverLate(resp.Releases)
		poll := startCall(func() error {
			_, err := client.TryLock(ctx, "order:1", ttl)
			return err
		})
		done, _ := poll()
		require.True(f, late.Caught())
		require.False(f, done, "TryLock has returned while its key was still there")
		f.AdvanceTo(10 * time.Millisecond)
		late.Deliver()
		done, err := poll()
		require.True(f, done)
		require.ErrorContains(f, err, "LOADING")
		f.nodes[1].Recover()
		f.nodes[2].Recover()
		lock := f.mustAcquire(client)
		f.AdvanceTo(time.Second)
		for _, n := range f.nodes {
			require.Equal(f, lock.Token(), n.Value(redisKey))
		}
	})
}

// A grant whose reply timed out will be rolled back. If a renewal counted that node in the
// meantime, the rollback would let a second client reach a quorum.
// Covers Q4 in docs/faults.md.
func TestRolledBackGrantDoesNotCount(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A", redlock.WithRenewEvery(4*time.Second))
		client.links[2].Redis().AddHook(sim.DelayReplies(resp.Acquires, 8500*time.Millisecond))
		a, err := client.TryLock(ctx, "order:1", 9*time.Second)
		require.NoError(f, err)
		f.AdvanceTo(time.Second)
		client.links[0].Partition()
		f.AdvanceTo(9500 * time.Millisecond) // A's key has expired on N1 and is rolled back on N3
		b, err := f.newClient("B").TryLock(ctx, "order:1", ttl)
		if err == nil {
			require.Error(f, a.Context().Err(), "mutual exclusion is violated")
		}
		_ = a.Unlock(ctx)
		_ = b.Unlock(ctx)
	})
}

// A panic in one node's hook reaches the caller, and leaves no key behind.
// Covers C6 in docs/faults.md.
func TestPanicRollsBackOtherNodes(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		hook := func(context.Context, redis.Cmder, redis.ProcessHook) error { panic("oops") }
		client.links[0].Redis().AddHook(sim.HookFunc(hook))
		client.links[1].Redis().AddHook(sim.Delay(instant))
		client.links[2].Redis().AddHook(sim.Delay(instant))
		require.PanicsWithValue(f, "oops", func() { _, _ = client.TryLock(ctx, "order:1", ttl) })
		f.AdvanceTo(time.Second)
		f.requireNoKeys()
	})
}

// The wait ends at the request timeout or the caller's deadline, whichever comes first.
func TestWaitForRollbackIsBounded(t *testing.T) {
	for timeout, wantElapsed := range map[time.Duration]time.Duration{
		time.Hour:             time.Second,
		20 * time.Millisecond: 20 * time.Millisecond,
	} {
		withNodes(t, 3, func(f *fixture) {
			client := f.newClient("A")
			f.nodes[1].FailCommands(loadingError)
			f.nodes[2].FailCommands(loadingError)
			slow := client.links[0].DeliverLate(resp.Releases)
			waitCtx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			_, err := client.TryLock(waitCtx, "order:1", ttl)
			require.ErrorContains(f, err, "LOADING")
			require.InDelta(f, wantElapsed, f.Now(), float64(instant))
			slow.Deliver()
			require.Empty(f, f.nodes[0].Value(redisKey))
		})
	}
}

// N1 grants the lock and then rejects the rollback. TryLock reports the busy lock without delay.
func TestFailedRollbackAddsNoLatency(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A", redlock.WithRequestTimeout(time.Second))
		f.nodes[1].Set(redisKey, otherToken, ttl)
		f.nodes[2].Set(redisKey, otherToken, ttl)
		hook := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
			err := next(ctx, cmd)
			if f.nodes[0].Value(redisKey) != "" {
				f.nodes[0].FailCommands("ERR anything")
			}
			return err
		}
		client.links[0].Redis().AddHook(sim.HookFunc(hook))
		client.links[1].Redis().AddHook(sim.Delay(instant / 4))
		client.links[2].Redis().AddHook(sim.Delay(instant / 4))
		_, err := client.TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, redlock.ErrNotAcquired)
		require.Less(f, f.Now(), instant)
		f.nodes[0].Recover()
	})
}

// The original request may still be in flight when its retry finds the lock busy.
func TestRetriedAcquireIsRolledBack(t *testing.T) {
	history := withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		f.nodes[0].Set(redisKey, otherToken, ttl)
		f.nodes[1].Set(redisKey, otherToken, ttl)
		client.links[0].LoseRequest(resp.Acquires, 1)
		_, err := client.TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, redlock.ErrNotAcquired)
		f.AdvanceTo(time.Second)
	})
	var released []string
	for _, e := range history.Events {
		if e.Kind == sim.Command && e.Text == "release" {
			released = append(released, e.Node)
		}
	}
	require.ElementsMatch(t, []string{"N1", "N3"}, released)
}
