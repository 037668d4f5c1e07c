package redlock_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	redlock "example.com/redislock/06-redlock/production"
	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// Unlock needs the hung node for its quorum and times out after two seconds. The second call
// remembers which nodes have already released. The hung node has executed the first release unseen.
func TestUnlockRetriesOnlyUnconfirmedNodes(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		f.nodes[2].Set(redisKey, otherToken, ttl)
		lock := f.mustAcquire(f.newClient("A"))
		f.AdvanceTo(time.Second)
		f.nodes[1].Hang()
		require.NotErrorIs(f, lock.Unlock(ctx), redlock.ErrNotHeld, "the outcome is unknown")
		require.InDelta(f, 3*time.Second, f.Now(), float64(instant))
		require.Error(f, lock.Context().Err())
		f.nodes[1].Resume()
		f.AdvanceTo(4 * time.Second)
		f.nodes[0].Hang()
		require.ErrorIs(f, lock.Unlock(ctx), redlock.ErrReleaseUnconfirmed)
		require.InDelta(f, 4*time.Second, f.Now(), float64(instant))
		require.Empty(f, f.nodes[0].Value(redisKey))
		require.Empty(f, f.nodes[1].Value(redisKey))
	})
}

// N3's release queues behind its slow acquire until Unlock's two seconds have almost passed.
func TestReleaseAfterASlowAcquireGetsItsFullTime(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A", redlock.WithRequestTimeout(2*time.Second))
		client.links[2].Redis().AddHook(sim.DelayRequests(resp.Acquires, 1900*time.Millisecond))
		client.links[2].Redis().AddHook(sim.DelayRequests(resp.Releases, 300*time.Millisecond))
		require.NoError(f, f.mustAcquire(client).Unlock(ctx))
		f.AdvanceTo(2 * time.Second)
		require.NotEmpty(f, f.nodes[2].Value(redisKey))
		require.NoError(f, client.WaitForReleases(ctx))
		f.requireNoKeys()
	})
}

// A process that shuts down during an acquire leaves no key, if it calls WaitForReleases.
// Covers A2 in docs/faults.md.
func TestShutdownDuringAnAcquire(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		for _, link := range client.links {
			link.Redis().AddHook(sim.DelayRequests(resp.Acquires, 40*time.Millisecond))
		}
		cancelled, cancel := context.WithCancel(ctx)
		time.AfterFunc(time.Millisecond, cancel)
		_, err := client.TryLock(cancelled, "order:1", ttl)
		require.ErrorIs(f, err, context.Canceled)

		require.NoError(f, client.WaitForReleases(ctx))
		for _, link := range client.links {
			require.NoError(f, link.Redis().Close())
		}
		f.AdvanceTo(time.Second)
		require.Len(f, commandTimes(f.History(), "N1", "acquire"), 1)
		f.requireNoKeys()
	})
}

// A deferred call may run after New has failed.
func TestWaitForReleasesOnANilLocker(t *testing.T) {
	var locker *redlock.Locker
	require.NoError(t, locker.WaitForReleases(ctx))
}

func TestWaitForReleasesIsBoundedByItsContext(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		client.links[2].Redis().AddHook(sim.DelayRequests(resp.Releases, time.Second))
		lock := f.mustAcquire(client)
		f.AdvanceTo(time.Second)
		require.NoError(f, lock.Unlock(ctx))

		short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		defer cancel()
		require.ErrorIs(f, client.WaitForReleases(short), context.DeadlineExceeded)
		require.NotEmpty(f, f.nodes[2].Value(redisKey))
		require.NoError(f, client.WaitForReleases(ctx))
		f.requireNoKeys()
	})
}

// N1's reply is lost, and its retry finds no key. The slow N3 completes a quorum of confirmations.
func TestQuorumOutvotesAnUnconfirmedRelease(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		client.links[2].Redis().AddHook(sim.DelayRequests(resp.Releases, time.Second))
		lock := f.mustAcquire(client)
		f.AdvanceTo(time.Second)
		client.links[0].LoseReply(resp.Releases, 1)
		require.NoError(f, lock.Unlock(ctx))
	})
}

// Three of five nodes have lost the key, and another client has acquired it on some of them.
func TestUnlockReportsMostCommonCauseOfLoss(t *testing.T) {
	for stolen, want := range map[int]error{
		0: redlock.ErrExpired,
		1: redlock.ErrExpired,
		2: redlock.ErrStolen,
		3: redlock.ErrStolen,
	} {
		withNodes(t, 5, func(f *fixture) {
			lock := f.mustAcquire(f.newClient("A"))
			f.AdvanceTo(time.Second)
			for i, n := range f.nodes[:3] {
				n.Delete(redisKey)
				if i < stolen {
					n.Set(redisKey, thiefToken, ttl)
				}
			}
			require.ErrorIs(f, lock.Unlock(ctx), want, "%d of 3 are stolen", stolen)
		})
	}
}

// N3 was held by another client from the start.
func TestUnlockCountsBusyNodeAsStolen(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		f.nodes[2].Set(redisKey, otherToken, ttl)
		lock := f.mustAcquire(f.newClient("A"))
		f.AdvanceTo(time.Second)
		f.nodes[0].Set(redisKey, thiefToken, ttl)
		require.ErrorIs(f, lock.Unlock(ctx), redlock.ErrStolen)
	})
}

func TestUnlockCountsFormerlyBusyNodeAsExpired(t *testing.T) {
	withNodes(t, 5, func(f *fixture) {
		for _, n := range f.nodes[3:] {
			n.Set(redisKey, otherToken, 5*time.Second)
		}
		lock := f.mustAcquire(f.newClient("A"))
		f.AdvanceTo(15 * time.Second)
		f.nodes[0].Delete(redisKey)
		require.ErrorIs(f, lock.Unlock(ctx), redlock.ErrExpired)
	})
}

// Unlock succeeds on the quorum, so no caller would repeat it for N3.
// Covers C12 in docs/faults.md.
func TestSilentConnectionToOneNodeDoesNotKeepItsKey(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		lock := f.mustAcquire(client)
		quiesce()
		client.links[2].DeliverLate(resp.Releases) // never delivered
		require.NoError(f, lock.Unlock(ctx))
		f.AdvanceTo(time.Second)
		require.NotEmpty(f, f.nodes[2].Value(redisKey))
		f.AdvanceTo(2100 * time.Millisecond)
		f.requireNoKeys()
	})
}
