package failover_test

import (
	"context"
	"io"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	failover "example.com/redislock/07-failover-demo/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
	"example.com/redislock/internal/harness/sim/timeline"
)

// These tests cover the second round of an acquisition, in which the settle script stores the
// chosen fencing token on a quorum. See docs/quorum-fencing.md.

// The quorums of A and B share only N3, whose counter is behind. B can learn of A's token only if A
// stores it there.
func TestTokenIsWrittenBack(t *testing.T) {
	for ahead := 1; ahead <= 2; ahead++ {
		withFiveNodes(t, func(f *fixture) {
			for _, n := range f.nodes[:ahead] {
				n.Set(counterKey, "4", noTTL)
			}
			_, a := f.newClient("A")
			_, b := f.newClient("B")
			acquireWithout := func(locker *failover.Locker, down []*sim.Node) int64 {
				for _, n := range down {
					n.Crash()
				}
				lock, err := locker.TryLock(ctx, "order:1", ttl)
				require.NoError(f, err)
				_ = lock.Unlock(ctx)
				for _, n := range down {
					n.Restart()
				}
				f.AdvanceTo(f.Now() + time.Minute)
				return lock.Fence()
			}
			require.Equal(f, int64(5), acquireWithout(a, f.nodes[3:]))
			require.Equal(f, int64(6), acquireWithout(b, f.nodes[:2]))
		})
	}
}

// overlap is a schedule in which two clients choose token 5, on quorums that share only N3.
type overlap struct {
	*fixture
	clientA     *sim.Client
	acquireArgs []any // A's first request to N3

	tokenA, tokenB int64
	errA           error
}

// overlapAtN3 pauses A after N1, N2 and N3 have granted it the lock. A's key expires early on N3,
// and B then acquires and releases on N3, N4 and N5.
func overlapAtN3(w *sim.World) *overlap {
	s := &overlap{fixture: newFixture(w)}
	n1, n3, n4, n5 := s.nodes[0], s.nodes[2], s.nodes[3], s.nodes[4]
	n1.Set(counterKey, "4", noTTL)
	n4.Set(counterKey, "4", noTTL)
	n4.Crash()
	n5.Crash()
	client, locker := s.newClient("A", longTimeout)
	s.clientA = client
	s.links[2].AddHook(captureFirst(&s.acquireArgs)) // A's connection to N3
	client.PauseBefore(settles)
	client.Do(func() {
		var lock *failover.Lock
		lock, s.errA = locker.TryLock(ctx, "order:1", ttl)
		if s.errA == nil {
			s.tokenA = lock.Fence()
			_ = lock.Unlock(ctx)
		}
	})
	n3.JumpClock(time.Minute)
	n4.Restart()
	n5.Restart()
	_, b := s.newClient("B", longTimeout)
	lock, err := b.TryLock(ctx, "order:1", ttl)
	require.NoError(w, err)
	s.tokenB = lock.Fence()
	require.Equal(w, int64(5), s.tokenB)
	require.NoError(w, lock.Unlock(ctx))
	return s
}

// resumeA lets A finish. N3, N4 and N5 must not confirm B's token 5. N4 and N5 grant A the lock
// only now, with counter 6, which becomes A's token.
func (s *overlap) resumeA() {
	s.clientA.Resume()
	s.AdvanceTo(s.Now() + time.Minute)
	require.NoError(s, s.errA)
	require.NotEqual(s, s.tokenB, s.tokenA, "duplicate fencing token")
	require.Equal(s, int64(6), s.tokenA)
}

// N3's counter equals A's token, so only the owner check can reject it.
func TestSettleChecksOwner(t *testing.T) {
	timeline.Show(t, func(w *sim.World) { overlapAtN3(w).resumeA() })
}

// A duplicate of A's acquire reaches N3 after B has released. A owns the key again, so only the
// counter check can reject it.
func TestSettleChecksCounter(t *testing.T) {
	timeline.Show(t, func(w *sim.World) {
		s := overlapAtN3(w)
		n3 := s.nodes[2]
		network := w.AddClient("network", n3)
		require.NoError(w, network.Redis().Do(ctx, s.acquireArgs...).Err())
		require.Equal(w, "6", n3.Value(counterKey))
		s.resumeA()
	})
}

func TestSettleFailsAfterAnotherAcquisition(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		clientA, a := f.newClient("A")
		_, b := f.newClient("B")
		f.nodes[0].Set(counterKey, "4", noTTL)
		clientA.PauseBefore(settles)
		var err error
		clientA.Do(func() { _, err = a.TryLock(ctx, "order:1", ttl) })
		for _, n := range f.nodes {
			n.JumpClock(time.Minute) // A's key expires early
		}
		lock, errB := b.TryLock(ctx, "order:1", ttl)
		require.NoError(f, errB)
		fence := lock.Fence()
		require.NoError(f, lock.Unlock(ctx))
		clientA.Resume()
		f.AdvanceTo(time.Minute)
		require.Error(f, err, "A's grants are gone")
		lock, errB = b.TryLock(ctx, "order:1", ttl)
		require.NoError(f, errB)
		require.Greater(f, lock.Fence(), fence)
		require.NoError(f, lock.Unlock(ctx))
	})
}

// N3 misses the second round, and N4 and N5 are busy. If those two counted, A would get token 5 and
// the next holder, on N3, N4 and N5, token 2.
func TestSettleCountsOnlyGrantingNodes(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		f.nodes[0].Set(counterKey, "4", noTTL)
		f.nodes[3].Set(redisKey, "other", time.Minute)
		f.nodes[4].Set(redisKey, "other", time.Minute)
		_, a := f.newClient("A", longTimeout)
		for i, rdb := range f.links[:3] {
			hook := func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
				time.Sleep(time.Millisecond) // virtual: N4 and N5 reply first
				if settles(sim.Args(cmd)) && i == 2 {
					cmd.SetErr(io.EOF)
					return io.EOF
				}
				return next(ctx, cmd)
			}
			rdb.AddHook(sim.HookFunc(hook))
		}
		_, err := a.TryLock(ctx, "order:1", ttl)
		require.ErrorIs(f, err, failover.ErrNotAcquired, "only two nodes confirmed the token")
	})
}

func TestSettleReachesLateGrantAfterCancel(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		f.nodes[0].Set(counterKey, "4", noTTL)
		_, a := f.newClient("A", longTimeout)
		f.links[4].AddHook(sim.Delay(time.Millisecond))
		waitCtx, cancel := context.WithCancel(ctx)
		lock, err := a.TryLock(waitCtx, "order:1", ttl)
		cancel()
		require.NoError(f, err)
		f.AdvanceTo(time.Second)
		require.Equal(f, "5", f.nodes[4].Value(counterKey))
		require.NoError(f, lock.Unlock(ctx))
	})
}

// Any granting node can confirm the token, even one that replied after the token was chosen.
func TestLateGrantReplacesHungNode(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		_, a := f.newClient("A")
		f.nodes[0].Set(counterKey, "1", noTTL)
		f.links[2].AddHook(sim.OnRequest(settles, f.nodes[2].Hang)) // between the two rounds
		lock, err := a.TryLock(ctx, "order:1", ttl)
		require.NoError(f, err)
		require.NoError(f, lock.Unlock(ctx))
	})
}

func TestLateGrantWithHigherCounterRaisesToken(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		_, a := f.newClient("A")
		f.nodes[0].Set(counterKey, "1", noTTL)
		f.links[2].AddHook(sim.OnRequest(settles, f.nodes[2].Hang)) // between the two rounds
		for i, n := range f.nodes[3:] {
			n.Set(counterKey, "4", noTTL)
			f.links[3+i].AddHook(sim.Delay(time.Millisecond))
		}
		lock, err := a.TryLock(ctx, "order:1", ttl)
		require.NoError(f, err)
		require.EqualValues(f, 5, lock.Fence())
		require.NoError(f, lock.Unlock(ctx))
	})
}

// The first attempt equalises the counters, so the second needs only one round.
func TestLockRetriesWhenTwoRoundsExceedTTL(t *testing.T) {
	withFiveNodes(t, func(f *fixture) {
		_, a := f.newClient("A", failover.WithRequestTimeout(190*time.Millisecond),
			failover.WithBackoff(time.Second, time.Second)) // the rollback ends before the retry
		f.nodes[0].Set(counterKey, "4", noTTL)
		for _, link := range f.links {
			require.NoError(f, link.Ping(ctx).Err()) // connect without the delay
			link.AddHook(sim.Delay(155 * time.Millisecond))
		}
		waitCtx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		lock, err := a.Lock(waitCtx, "order:1", 300*time.Millisecond)
		require.NoError(f, err)
		require.Equal(f, int64(6), lock.Fence())
		require.NoError(f, lock.Unlock(ctx))
	})
}

// A node whose grant arrives after its own deadline rolls it back, so its counter is no vote. The
// other nodes' leases end later here, because they got the acquire only when it was resent.
func TestLateGrantsCounterIsIgnored(t *testing.T) {
	const shortTTL = 600 * time.Millisecond
	for _, lateCounter := range []string{"4", "100"} {
		timeline.Run(t, func(w *sim.World) {
			f := newFixture(w)
			_, locker := f.newClient("A")
			late, ahead, behind := f.nodes[0], f.nodes[1:3], f.nodes[3]
			late.Set(counterKey, lateCounter, noTTL)
			for _, n := range ahead {
				n.Set(counterKey, "4", noTTL)
			}
			f.nodes[4].Crash()
			f.links[0].AddHook(sim.DelayRequests(resp.Acquires, 650*time.Millisecond))
			for _, link := range f.links[1:4] {
				require.NoError(w, link.Ping(ctx).Err()) // A resend needs a connection to replace.
				link.AddHook(sim.DelayRequests(resp.Acquires, 350*time.Millisecond))
				link.AddHook(refuseFirstCommand())
			}

			lock, err := locker.TryLock(ctx, "order:1", shortTTL)
			require.NoError(w, err)
			require.Equal(w, int64(5), lock.Fence())
			require.Equal(w, "5", behind.Value(counterKey), "the second round was skipped")
			require.NoError(w, lock.Unlock(ctx))
		})
	}
}

// refuseFirstCommand replies as a demoted primary does, so the command is resent at once.
func refuseFirstCommand() sim.HookFunc {
	refused := false
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		if refused {
			return next(ctx, cmd)
		}
		refused = true
		return sim.ErrorReply("READONLY You can't write against a replica.")
	}
}
