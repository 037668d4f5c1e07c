package redlock_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/resp"
	"example.com/redislock/internal/harness/sim"
)

// When many leases share a small pool, renewals queue for connections. Timing them out early would
// only add retries.
func TestRenewalToleratesSlowRequests(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		lock := f.mustAcquire(client)
		for _, link := range client.links {
			link.Redis().AddHook(sim.Delay(time.Second))
		}
		f.AdvanceTo(2 * time.Minute)
		require.NoError(f, lock.Context().Err())
	})
}

// Two Extend calls in a row reach their quorum before the slow nodes N4 and N5 reply. Those nodes
// keep an older, shorter TTL, and must be renewed before it runs out.
func TestNodesThatMissAnExtendAreRenewedInTime(t *testing.T) {
	for _, ttls := range [][]time.Duration{
		{5 * time.Minute, 10 * time.Minute},
		{5 * time.Second, 30 * time.Second},
	} {
		t.Run(fmt.Sprint(ttls), func(t *testing.T) {
			withNodes(t, 5, func(f *fixture) {
				client := f.newClient("A")
				for _, link := range client.links[3:] {
					link.Redis().AddHook(sim.Delay(instant))
				}
				lock := f.mustAcquire(client)
				if ttls[0] < ttl {
					f.AdvanceTo(time.Second) // the slow nodes miss only the second Extend
				}
				for _, newTTL := range ttls {
					require.NoError(f, lock.Extend(ctx, newTTL))
				}
				f.AdvanceTo(5 * time.Minute)
				for _, n := range f.nodes {
					require.Equal(f, lock.Token(), n.Value(redisKey))
				}
			})
		})
	}
}

func TestDownNodeCausesNoExtraRenewals(t *testing.T) {
	history := withNodes(t, 3, func(f *fixture) {
		f.nodes[2].Crash()
		lock := f.mustAcquire(f.newClient("A"))
		f.AdvanceTo(15 * time.Second) // it has missed a renewal
		require.NoError(f, lock.Extend(ctx, time.Hour))
		f.AdvanceTo(time.Hour)
	})
	require.LessOrEqual(t, len(commandTimes(history, "N1", "extend")), 6)
}

func TestRenewalUsesShorterTTLAfterFailedExtend(t *testing.T) {
	for name, wanted := range map[string]time.Duration{
		"shorter": 15 * time.Second,
		"longer":  10 * time.Minute,
	} {
		t.Run(name, func(t *testing.T) {
			withNodes(t, 3, func(f *fixture) {
				lock := f.mustAcquire(f.newClient("A"))
				f.AdvanceTo(time.Second)
				for _, n := range f.nodes {
					n.FailCommands(loadingError)
				}
				require.Error(f, lock.Extend(ctx, wanted))
				for _, n := range f.nodes {
					n.Recover()
				}
				f.AdvanceTo(time.Minute)
				require.NoError(f, lock.Context().Err())
				for _, n := range f.nodes {
					require.LessOrEqual(f, n.TTL(redisKey), min(wanted, ttl))
				}
			})
		})
	}
}

// An Extend to 6s is still in flight to two nodes and may arrive at any time, so the lease must be
// renewed often enough for that TTL, even after a longer one has succeeded.
func TestRenewalIntervalFollowsInFlightShorterTTL(t *testing.T) {
	withNodes(t, 3, func(f *fixture) {
		client := f.newClient("A")
		lock := f.mustAcquire(client)
		f.AdvanceTo(time.Second)
		client.links[0].DeliverLate(resp.Extends)
		client.links[1].DeliverLate(resp.Extends)
		require.Error(f, lock.Extend(ctx, 6*time.Second))
		f.AdvanceTo(6500 * time.Millisecond) // go-redis has timed out
		require.NoError(f, lock.Extend(ctx, ttl))
		f.AdvanceTo(time.Minute)
		require.NoError(f, lock.Context().Err())
	})
}

// N3 confirms the renewal at 10s only after N1 and N2 have formed a quorum. When N1 loses the key,
// that confirmation keeps the deadline where it is.
func TestRenewalReplyAfterQuorumCounts(t *testing.T) {
	for name, delayN3 := range map[string]func(f *fixture, link *sim.Client){
		"late": func(f *fixture, _ *sim.Client) {
			f.nodes[2].Hang()
			f.AdvanceTo(10*time.Second + 20*time.Millisecond) // N1 and N2 have decided
			f.nodes[2].Resume()
		},
		"retried": func(_ *fixture, link *sim.Client) { link.LoseRequest(resp.Extends, 1) },
	} {
		t.Run(name, func(t *testing.T) {
			withNodes(t, 3, func(f *fixture) {
				client := f.newClient("A")
				lock := f.mustAcquire(client)
				f.AdvanceTo(9 * time.Second)
				delayN3(f, client.links[2])
				f.AdvanceTo(15 * time.Second)
				f.nodes[0].Delete(redisKey)
				f.AdvanceTo(19 * time.Second)
				f.nodes[1].Hang()
				f.nodes[2].Hang()
				f.AdvanceTo(21 * time.Second)
				require.InDelta(f, deadlineFor(10*time.Second, ttl), f.deadline(lock),
					float64(instant))
			})
		})
	}
}
